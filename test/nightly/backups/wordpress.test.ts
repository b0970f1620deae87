// An author writes to WordPress through a bad release and the loss of the host with its volumes. host4 has
// the S3 server and the author. Each test goes on from the one before.
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { comparableSpec } from "../../../shared/model/comparable-spec.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { Author, BLOG_FILE, importBlogImages } from "../../blog/blog.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { developerOn } from "../../e2e/developer.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { filtered } from "../../setup/api-client.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const LONG = { timeout: SET_UP_TIMEOUT_MS };
const RECOVERY_LIMIT_MS = patienceMs(180_000);
const DEPLOY = ["deploy", "--resolve-image=never", "-c"];
const FILES = { "x-backup": { recover_after: "15s" } };
const DUMP = {
  "x-backup": {
    ...FILES["x-backup"],
    dump: "mariadb-dump --single-transaction -uroot -pexample-root wordpress",
    load: "mariadb -uroot -pexample-root wordpress",
  },
};
const POLICIES = { db_data: DUMP, html: FILES, uploads: FILES };

describeIf("WordPress", condaObstacle(MINIO), () => {
  describeWithLab("on three managers", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const client = new BackupClient(cluster);
    const author = new Author(cluster, "host4");
    const developer = () => developerOn(cluster.lab, { engine: "host1" });
    const skep = (...words: string[]) => developer().run(words);
    let storage: StorageHost;

    beforeAll(async () => {
      storage = new StorageHost(cluster.lab, "host4");
      for (const host of HOSTS) {
        await importBlogImages(cluster, host);
        await importResticImage(cluster.engineOn(host));
      }
      await client.skep("swarm", "init");
      await client.skep("swarm", "update", "--silence-limit=10s", "--election-tick=100");
      const token = await client.skep("swarm", "join-token", "--quiet", "manager");
      for (const host of HOSTS.slice(1))
        await cluster.skepOn(host).output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      await client.skep(
        "backup",
        "setup",
        ...(await storage.startS3("http")),
        "--schedule=@yearly",
      );
      expectSuccess(await skep(...DEPLOY, BLOG_FILE, "blog"));
      await author.start();
      await serves();
    }, SET_UP_TIMEOUT_MS);

    afterAll(async () => {
      await author[Symbol.asyncDispose]();
      await storage[Symbol.asyncDispose]();
    });

    async function specs(): Promise<unknown[]> {
      const label = ["com.docker.stack.namespace=blog"];
      const services = await cluster.get<Service[]>(filtered("/services", { label }));
      expect(services).toHaveLength(4);
      return services.map(({ Spec }) => comparableSpec(Spec));
    }

    /** A new variable changes `wordpress` and `cron`, and a typo breaks `nginx`. Its source is gone afterwards. */
    async function deployBadRelease(): ReturnType<typeof skep> {
      using folder = new ProjectFolder({});
      cpSync(dirname(BLOG_FILE), folder.path, { recursive: true });
      const edit = (file: string, from: string, to: string): void =>
        folder.write(file, readFileSync(join(folder.path, file), "utf8").replace(from, to));
      edit("compose.yaml", "true);", "true); define('WP_POST_REVISIONS', 3);");
      edit("nginx/default.conf", "client_max_body_size", "client_max_body");
      return await skep(...DEPLOY, folder.composeFile, "blog");
    }

    async function copiesOf(prefix: string): Promise<ClusterVolume[]> {
      const all = await cluster.get<ClusterVolume[]>("/skep/v1/volumes");
      return all.filter(({ Name }) => Name.startsWith(prefix));
    }

    async function uploadsIn({ Hostname, Name }: ClusterVolume): Promise<string[]> {
      const inspect = ["volume", "inspect", "--format={{.Mountpoint}}", Name];
      const folder = await cluster.engineOn(Hostname).output(inspect);
      return readdirSync(folder, { recursive: true }).map((one) => basename(String(one), ".txt"));
    }

    async function serves(limitMs = patienceMs(60_000)): Promise<void> {
      const { acknowledged } = author;
      const next = acknowledged.length + 3;
      await eventually("new posts", () => Promise.resolve(acknowledged[next]), limitMs);
    }

    const nodeIs = (host: Host, state: string) =>
      eventuallyPasses(async () => {
        expect((await cluster.get<Node>(`/nodes/${host}`)).Status.State).toBe(state);
      });

    test("a release that changes three services and breaks one is undone", LONG, async () => {
      const database = async () => (await skep("service", "ps", "--quiet", "blog_db")).stdout;
      const before = [await specs(), await database()];

      const { code, stderr } = await deployBadRelease();
      expect([code, stderr]).toEqual([1, expect.stringContaining("unknown directive")]);
      const history = (await skep("history", "-p", "blog")).stdout;
      console.log([stderr, history].join("\n"));

      const written = [...author.acknowledged];
      expect(await author.posts()).toEqual(expect.arrayContaining(written));
      await serves();
      expect([await specs(), await database()]).toEqual(before);
      expect(history).toMatch(
        /succeeded +automatic rollback to 1\n2 .* failed +cron, nginx, wordpress\n/,
      );
      expect((await skep(...DEPLOY, BLOG_FILE, "blog")).stdout).toMatch(
        /nothing has changed.*still at release 3/s,
      );
    });

    test("`skep run cli` finds the author's posts and uploads", async () => {
      const script = `<?php require 'wp-load.php';
      $name = get_posts(['s' => 'note-'])[0]->post_title;
      echo "$name ", file_get_contents(glob("wp-content/uploads/*/*/$name.txt")[0]);
      exit(3);`;
      const words = ["run", "--rm", "-c", BLOG_FILE, "-p", "blog", "cli"];
      expect(await cluster.skepOn("host1").run(words, script)).toMatchObject({
        code: 3,
        stdout: expect.stringMatching(/^(note-\d+) \1$/),
      });
    });

    test(
      "it recovers without a command, and a host that returns loses no upload",
      LONG,
      async () => {
        const deploy = [...DEPLOY, BLOG_FILE, "-c", "-", "blog"];
        expectSuccess(await developer().run(deploy, JSON.stringify({ volumes: POLICIES })));
        const homes = (await copiesOf("blog")).map(({ Hostname }) => Hostname);
        const home = homes[0] as Host;
        expect(homes).toEqual([home, home, home]);
        const saved = [...author.acknowledged];
        await client.skep("backup", "run", ...Object.keys(POLICIES).map((name) => `blog_${name}`));

        cluster.manager = HOSTS.find((host) => host !== home)!;
        await serves();
        await cluster.lab.off(home);
        await nodeIs(home, "down");
        await serves(RECOVERY_LIMIT_MS);
        await cluster.lab.on(home);
        await nodeIs(home, "ready");
        await serves(RECOVERY_LIMIT_MS);

        const written = [...author.acknowledged];
        await eventuallyPasses(async () => {
          const copies = await copiesOf("blog_uploads");
          const found = (await Promise.all(copies.map(uploadsIn))).flat();
          expect(written.filter((name) => !found.includes(name))).toEqual([]);
          const current = await uploadsIn(copies.find(({ Role }) => Role === "current")!);
          expect(current).toEqual(expect.arrayContaining(saved));
        });
        expect(await author.posts()).toEqual(expect.arrayContaining(saved));
      },
    );
  });
});
