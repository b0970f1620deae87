// WordPress is written to while each of its three hosts is switched off and returns. No command is given
// after its backup. host4 has the S3 server and the author.
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { Author, BLOG_FILE, importBlogImages } from "../../blog/blog.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host } from "../../e2e/cluster/test-cluster.js";
import { developerOn } from "../../e2e/developer.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const HOSTS: Host[] = ["host1", "host2", "host3"];
const RECOVER_AFTER_MS = 15_000;
const FILES = { "x-backup": { recover_after: `${RECOVER_AFTER_MS}ms` } };
const DUMP = {
  "x-backup": {
    ...FILES["x-backup"],
    dump: "mariadb-dump --single-transaction -uroot -pexample-root wordpress",
    load: "mariadb -uroot -pexample-root wordpress",
  },
};
const POLICIES = {
  all: { db_data: DUMP, html: FILES, uploads: FILES },
  some: { db_data: DUMP, uploads: FILES },
  none: {},
};

describeIf("WordPress", condaObstacle(MINIO), () => {
  describeWithLab("through the loss and return of each host", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const client = new BackupClient(cluster);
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
    }, SET_UP_TIMEOUT_MS);
    afterEach(async () => {
      console.log(await client.skep("volume", "ls"));
      console.log(await client.skep("backup", "ls"));
      await client.skep("stack", "rm", await client.skep("stack", "ls", "--format={{.Name}}"));
    });
    afterAll(() => storage[Symbol.asyncDispose]());

    async function copiesOf(prefix: string): Promise<ClusterVolume[]> {
      const all = await cluster.get<ClusterVolume[]>("/skep/v1/volumes");
      return all.filter(({ Name }) => Name.startsWith(prefix));
    }

    async function uploadsIn({ Hostname, Name }: ClusterVolume): Promise<string[]> {
      const inspect = ["volume", "inspect", "--format={{.Mountpoint}}", Name];
      const folder = await cluster.engineOn(Hostname).output(inspect);
      return readdirSync(folder, { recursive: true }).map((one) => basename(String(one), ".txt"));
    }

    async function serves({ acknowledged }: Author): Promise<void> {
      const next = acknowledged.length + 3;
      await eventually("new posts", () => Promise.resolve(acknowledged[next]), patienceMs(180_000));
    }

    const nodeIs = (host: Host, state: string) =>
      eventuallyPasses(async () => {
        expect((await cluster.get<Node>(`/nodes/${host}`)).Status.State).toBe(state);
      });

    test.for(["all", "some", "none"] as const)(
      "with a policy on %s of its volumes",
      { timeout: 2 * SET_UP_TIMEOUT_MS },
      async (stack) => {
        const developer = developerOn(cluster.lab, { engine: "host1" });
        const volumes = POLICIES[stack];
        const deploy = ["deploy", "-c", BLOG_FILE, "-c", "-", stack];
        expectSuccess(await developer.run(deploy, JSON.stringify({ volumes })));
        const [home, ...others] = (await copiesOf(stack)).map(({ Hostname }) => Hostname);
        expect(others).toEqual([home, home]);
        await using author = new Author(cluster, "host4");
        await author.start();
        await serves(author);
        const saved = [...author.acknowledged];
        const names = Object.keys(volumes).map((name) => `${stack}_${name}`);
        if (names.length > 0) await client.skep("backup", "run", ...names);

        for (const host of HOSTS) {
          cluster.manager = HOSTS.find((one) => one !== host)!;
          await serves(author);
          await cluster.lab.off(host);
          await nodeIs(host, "down");
          if (stack === "all" || host !== home) await serves(author);
          // A recovery that should not happen gets its time.
          else await setTimeout(3 * RECOVER_AFTER_MS);
          await cluster.lab.on(host);
          await nodeIs(host, "ready");
          await serves(author);

          const written = [...author.acknowledged];
          await eventuallyPasses(async () => {
            const copies = await copiesOf(`${stack}_uploads`);
            const found = (await Promise.all(copies.map(uploadsIn))).flat();
            expect(written.filter((name) => !found.includes(name))).toEqual([]);
            const current = await uploadsIn(copies.find(({ Role }) => Role === "current")!);
            expect(current).toEqual(expect.arrayContaining(saved));
            if (stack !== "all") expect(copies).toMatchObject([{ Hostname: home }]);
          });
          expect(await author.posts()).toEqual(
            expect.arrayContaining(stack === "none" ? written : saved),
          );
        }
        console.log(`${author.acknowledged.length} posts with uploads were acknowledged`);
      },
    );
  });
});
