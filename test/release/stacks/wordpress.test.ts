// A bad release of WordPress is undone by one command, while an author writes posts.
import { cpSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import type { Service } from "../../../shared/docker-api/service-spec.js";
import { comparableSpec } from "../../../shared/model/comparable-spec.js";
import { Author, BLOG_FILE, importBlogImages } from "../../blog/blog.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { developerOn } from "../../e2e/developer.js";
import { eventually } from "../../e2e/eventually.js";
import { ProjectFolder } from "../../project-folder.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const DEPLOY = ["deploy", "--resolve-image=never", "-c"];

describeWithLab("WordPress", () => {
  const cluster = useOwnLab({ hosts: 1, managers: 1 });
  const skep = (...words: string[]) => developerOn(cluster.lab, { engine: "host1" }).run(words);

  beforeAll(async () => {
    await importBlogImages(cluster, "host1");
    expectSuccess(await skep(...DEPLOY, BLOG_FILE, "blog"));
  }, SET_UP_TIMEOUT_MS);

  async function specs(): Promise<unknown[]> {
    return (await cluster.get<Service[]>("/services")).map(({ Spec }) => comparableSpec(Spec));
  }

  async function serves({ acknowledged }: Author): Promise<void> {
    const next = acknowledged.length + 2;
    await eventually("new posts", () => Promise.resolve(acknowledged[next]), patienceMs(60_000));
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

  test(
    "a release that changes three services and breaks one is undone by one command",
    { timeout: SET_UP_TIMEOUT_MS },
    async () => {
      await using author = new Author(cluster, "host1");
      await author.start();
      await serves(author);
      const database = async () => (await skep("service", "ps", "--quiet", "blog_db")).stdout;
      const before = [await specs(), await database()];

      const { code, stderr } = await deployBadRelease();
      expect([code, stderr]).toEqual([1, expect.stringContaining("unknown directive")]);
      const [, command = ""] = /To undo it, run: skep (.*)/.exec(stderr) ?? [];
      const rollback = await skep(...command.split(" "));
      expectSuccess(rollback);
      const history = (await skep("history", "-p", "blog")).stdout;
      console.log([stderr, rollback.stdout, rollback.stderr, history].join("\n"));

      const written = [...author.acknowledged];
      expect(await author.posts()).toEqual(expect.arrayContaining(written));
      await serves(author);
      expect([await specs(), await database()]).toEqual(before);
      expect(history).toMatch(/succeeded +rollback to 1\n2 .* failed +cron, nginx, wordpress\n/);
      expect((await skep(...DEPLOY, BLOG_FILE, "blog")).stdout).toMatch(
        /nothing has changed.*still at release 3/s,
      );
    },
  );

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
});
