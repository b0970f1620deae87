/** WordPress on a laboratory's cluster, and an author who keeps writing posts with uploads. */
import { execFile } from "node:child_process";
import { mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { expect } from "vitest";

import { provideCached } from "../../deploy/provision/cache.mjs";
import type { Host, TestCluster } from "../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { commandLine } from "../setup/command-line.js";

const FOLDER = fileURLToPath(new URL(".", import.meta.url));
const ARCHIVES = ["mariadb.tar", "wordpress.tar", "nginx.tar"];
export const BLOG_FILE = join(FOLDER, "compose.yaml");

export function importBlogImages(cluster: TestCluster, host: Host): Promise<void> {
  return loadBlogImages(cluster.lab.host(host).dockerSocket);
}

export async function loadBlogImages(dockerSocket: string): Promise<void> {
  const folder = await provideCached("blog-images-2", async (scratch) => {
    await promisify(execFile)(join(FOLDER, "make-images.sh"), [scratch, dockerSocket]);
    const kept = join(scratch, "archives");
    mkdirSync(kept);
    for (const name of ARCHIVES) renameSync(join(scratch, name), join(kept, name));
    return kept;
  });
  const docker = commandLine(["docker", "--host", `unix://${dockerSocket}`], process.env);
  for (const name of ARCHIVES)
    await docker.output(["load", "--quiet", "--input", join(folder, name)]);
}

export class Author implements AsyncDisposable {
  /** The names of the posts and uploads that WordPress has confirmed. */
  readonly acknowledged: string[] = [];
  readonly #cluster: TestCluster;
  readonly #from: string;
  readonly #done = new AbortController();
  #writing = Promise.resolve();

  constructor(cluster: TestCluster, from: string) {
    this.#cluster = cluster;
    this.#from = from;
  }

  /** Fills in WordPress's installation form, and begins to write. */
  async start(): Promise<void> {
    await eventuallyPasses(async () => {
      expect(await this.#request("/wp-admin/install.php")).toContain("weblog_title");
    });
    const form =
      "weblog_title=Blog&user_name=author&admin_password=example&admin_password2=example&admin_email=author@blog.test";
    expect(
      await this.#request("/wp-admin/install.php?step=2", "--max-time", "120", "--data", form),
    ).toContain("Success!");
    this.#writing = this.#write();
  }

  async posts(): Promise<string[]> {
    return JSON.parse(await this.#request("/note.php")) as string[];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#done.abort();
    await this.#writing;
  }

  async #write(): Promise<void> {
    for (let number = 1; !this.#done.signal.aborted; number++) {
      const name = `note-${number}`;
      if ((await this.#request(`/note.php?name=${name}`)) === "stored")
        this.acknowledged.push(name);
      await setTimeout(500);
    }
  }

  /** It goes to the host whose API is in use, which is never the lost one. */
  async #request(path: string, ...flags: string[]): Promise<string> {
    const { lab, manager } = this.#cluster;
    const { stdout } = await lab.exec(this.#from, [
      ...(["curl", "--disable", "--silent", "--noproxy", "*", "--max-time", "20"] as const),
      ...["--connect-timeout", "2", ...flags, `http://${lab.host(manager).address}:8080${path}`],
    ]);
    return stdout;
  }
}
