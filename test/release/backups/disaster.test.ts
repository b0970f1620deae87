// The shop is backed up under writes, all of its hosts are destroyed, and new hosts follow the steps of
// `docs/guides/disaster.md`. host5 has the S3 server.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { IMAGE } from "../../../deploy/provision/image.mjs";
import { BackupClient } from "../../backups/backup-client.js";
import { importResticImage } from "../../backups/restic-image.js";
import { MINIO, StorageHost } from "../../backups/storage-host.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import type { Host } from "../../e2e/cluster/test-cluster.js";
import { developerOn } from "../../e2e/developer.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { RouteClient } from "../../routes/requests.js";
import { importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { importImages, SINGLE_DATABASE_FOLDER } from "../../shop/images.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const PAGE = readFileSync(new URL("../../../docs/guides/disaster.md", import.meta.url), "utf8");
const SECTION = PAGE.split(/^## /m)
  .filter((text) => text.startsWith("Restore the"))
  .join("");
const STEPS = [...SECTION.matchAll(/^```sh\n([^`]*)```$/gm)].map(([, script]) => script!);

const OLD = ["host1", "host2"] as Host[];
const NEW = ["host3", "host4"] as Host[];
/** The laboratory reaches no registry. */
const OFFLINE = { web: { build: { network: "none" } }, migrate: { build: { network: "none" } } };
/** The application does not use etcd, which needs three hosts. */
const SERVICES = { ...OFFLINE, etcd: { profiles: ["unused"] } };
/** A scheduled operation would make the test depend on the time of day. */
const UNSCHEDULED = { pgdata: { "x-backup": { schedule: "@yearly", verify: "@yearly" } } };
const FILES = ["compose.yaml", "backups.yaml"].flatMap((name) => [
  "-c",
  join(SINGLE_DATABASE_FOLDER, name),
]);

/** They must wait for their restore, too. */
const OTHER_MODES = { global: ["--mode=global"], twins: ["--replicas=2"] };
const WRITE_HOST = ["sh", "-c", "[ -e /data/first ] || echo $HOST >/data/first; exec sleep 10000"];

function withVolume(name: string): string[] {
  return [
    `--mount=source=${name},target=/data`,
    `--label=skep.backup.${name}.keep=1`,
    "--constraint=node.labels.single==yes",
    "--env=HOST={{.Node.Hostname}}",
    "--stop-signal=SIGKILL",
  ];
}

describeIf("the loss of all hosts", condaObstacle(MINIO) ?? whyNoArchives(), () => {
  describeWithLab("of the shop", () => {
    const cluster = useOwnLab({ hosts: 5, managers: 0 });
    const client = new BackupClient(cluster);
    const routes = new RouteClient(cluster);
    const query = (sql: string): Promise<string> =>
      client.skep("exec", "shop_db", "--", "psql", "-At", "--command", sql);
    const secret = (): Promise<string> =>
      client.skep("exec", "shop_db", "--", "cat", "/run/secrets/db_password");
    const request = (path: string, ...flags: string[]) =>
      routes.get(`https://shop.test${path}`, {
        from: cluster.manager,
        to: cluster.lab.host(cluster.manager).address,
        flags,
      });
    const order = () => request("/orders?item=honey", "--request", "POST");
    const certificate = async () => (await routes.list()).Routes[0]!.Certificate;

    async function install(hosts: readonly Host[]): Promise<void> {
      for (const host of hosts) {
        await importImages(cluster.engineOn(host), ["db", "cache"]);
        await importRouterImage(cluster.lab.host(host).dockerSocket);
        await importResticImage(cluster.engineOn(host));
      }
      cluster.manager = hosts[0]!;
    }

    async function joinAll([first, ...others]: readonly Host[]): Promise<void> {
      const token = await client.skep("swarm", "join-token", "--quiet", "manager");
      for (const host of others)
        await cluster
          .skepOn(host)
          .output(["swarm", "join", "--token", token, cluster.lab.host(first!).address]);
    }

    async function deploy(): Promise<void> {
      await importImages(cluster.engineOn(cluster.manager), ["node"]);
      const line = ["deploy", ...FILES, "-c", "-"];
      const developer = developerOn(cluster.lab, {
        engine: cluster.manager,
        manager: cluster.manager,
      });
      expectSuccess(
        await developer.run(line, JSON.stringify({ services: SERVICES, volumes: UNSCHEDULED })),
      );
    }

    test(
      "new hosts get cluster, images, secrets, certificates and rows back",
      { timeout: 2 * SET_UP_TIMEOUT_MS },
      async () => {
        await using storage = new StorageHost(cluster.lab, "host5");
        const setUp = await storage.startS3("http");
        await install(OLD);
        await client.skep("swarm", "init");
        await client.skep("swarm", "update", "--silence-limit=20s", "--election-tick=100");
        await joinAll(OLD);
        expectSuccess(
          await cluster
            .skepOn("host1")
            .run(["secret", "create", "shop_db_password", "-"], "only in the cluster"),
        );
        await client.skep("backup", "setup", ...setUp, "--schedule=@yearly");
        await deploy();
        await client.skep("node", "update", "--label-add=single=yes", "host1");
        for (const [name, flags] of Object.entries(OTHER_MODES)) {
          await cluster.serve(name, [...flags, ...withVolume(name)], WRITE_HOST);
          await eventually("a backup", () => client.skep("backup", "run", name));
        }
        await routes.trust();
        await eventuallyPasses(async () => expect((await order()).status).toBe(201));

        const acknowledged: { readonly id: number; readonly atMs: number }[] = [];
        const backedUp = new AbortController();
        const ordering = (async () => {
          while (!backedUp.signal.aborted) {
            const { body, status } = await order();
            expect(status).toBe(201);
            acknowledged.push({
              id: (JSON.parse(body) as { order: number }).order,
              atMs: Date.now(),
            });
          }
        })();
        await eventually("some orders", () => Promise.resolve(acknowledged[10]));
        await client.skep("backup", "run", "shop_pgdata");
        const { StartedAt } = (await client.status("shop_pgdata")).History.find(
          ({ Operation }) => Operation === "backup",
        )!;
        await client.skep("backup", "run", "@cluster");
        backedUp.abort();
        await ordering;
        expect(await client.skep("backup", "verify", "shop_pgdata")).toContain(
          "has passed the check",
        );
        const [id, issued] = [
          await client.skep("info", "--format={{.Swarm.Cluster.ID}}"),
          await certificate(),
        ];

        for (const host of OLD) await cluster.lab.off(host);
        await install(NEW);
        const follow = (script: string): Promise<string> =>
          cluster.run(cluster.manager, [
            "bash",
            "-eo",
            "pipefail",
            "-c",
            `cd ${storage.folder}; export REPOSITORY=${setUp[0]}\n${script}`,
          ]);
        expect(STEPS).toHaveLength(2);
        const declined = await follow(`echo n | script --quiet --command '${STEPS[0]!}' /dev/null`);
        expect(declined).toMatch(/It knows these hosts: host1, host2\..*Nothing was changed/s);
        await follow(STEPS[0]!);
        await joinAll(NEW);
        await eventuallyPasses(async () => {
          expect((await client.skep("node", "ls")).match(/Down/g)).toHaveLength(OLD.length);
        });
        console.log(await follow(STEPS[1]!));

        expect(await client.skep("info", "--format={{.Swarm.Cluster.ID}}")).toBe(id);
        expect(await secret()).toBe("only in the cluster");
        const rows = (await query("select id from orders order by id")).split("\n").map(Number);
        const earlier = acknowledged.filter(({ atMs }) => atMs < Date.parse(StartedAt));
        console.log(
          `${acknowledged.length} orders, ${earlier.length} of them before the backup; ${rows.length} rows`,
        );
        expect(rows).toEqual(rows.map((_, index) => index + 1));
        expect(rows).toEqual(expect.arrayContaining(earlier.map((one) => one.id)));
        expect(rows.at(-1)).toBeLessThan(acknowledged.at(-1)!.id);
        // The client still trusts only the root of the lost cluster.
        await eventuallyPasses(async () => expect((await order()).status).toBe(201));
        expect(await certificate()).toEqual(issued);

        await client.skep("node", "update", "--label-add=single=yes", NEW[0]!);
        for (const name of Object.keys(OTHER_MODES)) {
          await eventuallyPasses(async () => {
            const { stdout } = await client.attempt("service", "explain", name);
            expect(stdout).toContain("skep backup restore");
          });
          const engine = cluster.engineOn(NEW[0]!);
          expect(await engine.output(["volume", "ls", "--quiet"])).not.toContain(name);
          await client.skep("backup", "restore", "--yes", `--node=${NEW[0]!}`, name);
          const read = ["run", "--rm", "--network=none", `--volume=${name}:/data`, IMAGE];
          expect(await engine.output([...read, "cat", "/data/first"])).toBe("host1");
        }
      },
    );
  });
});
