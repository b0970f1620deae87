// The example `deploy/examples/shop` with real programs: it is deployed and updated as its README
// says, while customers place orders.
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { CommandResult } from "../../setup/command-line.js";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { releaseTest } from "../../setup/tier.js";
import { archivesObstacle } from "../../shop/archives.js";
import { appImage, buildApp, COMPOSE_FILE, importImages } from "../../shop/images.js";
import { useCalmLab } from "../cluster/labs.js";
import { ADDRESS_OF, HOSTS, type TestCluster } from "../cluster/test-cluster.js";
import { eventuallyPasses } from "../eventually.js";
import { skepOn } from "../skep-on.js";

/** The large images are imported only where they run. Traefik runs on the manager. */
const IMAGES = { host1: "proxy", host2: "db", host3: "cache" } as const;
const PLACEMENT = `
services:
  db: { deploy: { placement: { constraints: [node.hostname == host2] } } }
  cache: { deploy: { placement: { constraints: [node.hostname == host3] } } }
`;

/** Through Traefik, and through the application's own published port. */
const ENTRANCES = { proxy: `${ADDRESS_OF.host2}:8080`, direct: `${ADDRESS_OF.host3}:3000` };
const ORDERS_PER_SECOND = 20;
/** The first run on a machine downloads the programs. */
const SET_UP_TIMEOUT_MS = patienceMs(15 * 60_000);

const ECHO = `
  const [library, url] = process.argv.slice(1);
  const socket = new (require(library))(url);
  socket.on("open", () => socket.send("hello"));
  socket.on("message", (data) => { console.log(String(data)); socket.close(); });
`;

describeWithLab("the shop", () => {
  describeIf("with images made from packages", archivesObstacle(), () => {
    const cluster = useCalmLab("shop");

    beforeAll(async () => {
      await Promise.all(
        HOSTS.map(async (host) => {
          const engine = cluster.engineOn(host);
          await importImages(engine, ["node", "etcd", IMAGES[host]]);
          for (const version of ["1", "2"]) await buildApp(engine, version);
        }),
      );
      const create = ["secret", "create", "shop_db_password", "-"];
      expect(await cluster.skepOn("host1").run(create, randomUUID())).toMatchObject({ code: 0 });
      expectSuccess(await deploy(cluster, "1"));
      await cluster.converged();
    }, SET_UP_TIMEOUT_MS);

    test("the three members of etcd find each other", async () => {
      // Skep does not know when etcd has elected its leader.
      await eventuallyPasses(async () => {
        const check = ["etcdctl", "endpoint", "health", "--cluster", "--write-out=json"];
        const members = JSON.parse(await execIn(cluster, "etcd", check)) as object[];
        expect(members).toHaveLength(3);
        for (const slot of [1, 2, 3]) {
          const member = { endpoint: `http://etcd-${slot}:2379`, health: true };
          expect(members).toContainEqual(expect.objectContaining(member));
        }
      });
    });

    test.each(Object.entries(ENTRANCES))("a WebSocket echoes: %s", async (_, address) => {
      const words = [ECHO, createRequire(import.meta.url).resolve("ws"), `ws://${address}/echo`];
      expect(await cluster.run("host1", [process.execPath, "-e", ...words])).toBe("hello");
    });

    test("an update with a migration fails no request and loses no order", async () => {
      const versions = await whileOrdering(cluster, "2", async () => {
        expectSuccess(await deploy(cluster, "2"));
      });
      expect(versions).toEqual({ proxy: ["1", "2"], direct: ["1", "2"] });
      expect(await query(cluster, "select * from versions order by 1")).toEqual(["1", "2"]);
    });

    releaseTest("a version that crashes is rolled back, and no request fails", async () => {
      const dockerfile = `FROM ${appImage("2")}\nENV VERSION=3\nCMD ["node", "missing.js"]`;
      const build = ["build", "--quiet", `--tag=${appImage("3")}`, "-"];
      for (const host of HOSTS) expectSuccess(await cluster.engineOn(host).run(build, dockerfile));
      expectSuccess(await deploy(cluster, "2"));

      const versions = await whileOrdering(cluster, "2", async () => {
        expect(await deploy(cluster, "3")).toMatchObject({ code: 1 });
      });
      expect(versions).toEqual({ proxy: ["2"], direct: ["2"] });
      expect(await cluster.get<Service>("/services/shop_web")).toMatchObject({
        UpdateStatus: { State: "rollback_completed" },
        Spec: { TaskTemplate: { ContainerSpec: { Image: appImage("2") } } },
      });
    });
  });
});

function deploy({ lab }: TestCluster, version: string): Promise<CommandResult> {
  const skep = skepOn(lab.host("host1"), { APP_IMAGE: appImage(version) });
  const files = ["-c", COMPOSE_FILE, "-c", "-"];
  return skep.run(["stack", "deploy", "--resolve-image=never", ...files], PLACEMENT);
}

function expectSuccess({ code, stdout, stderr }: CommandResult): void {
  expect(code, stdout + stderr).toBe(0);
}

/**
 * Places orders at both entrances from before `change` until `finalVersion` has served both after
 * it. Expects that every request succeeds, and that the rows are exactly the acknowledged orders.
 * @returns the versions that answered at each entrance
 */
async function whileOrdering(
  cluster: TestCluster,
  finalVersion: string,
  change: () => Promise<void>,
): Promise<Record<string, string[]>> {
  await query(cluster, "delete from orders");
  const until = join(cluster.dir, `shop-${randomUUID()}`);
  const load = { method: "POST", count: Infinity, perSecond: ORDERS_PER_SECOND, until } as const;
  const ordering = Object.entries(ENTRANCES).map(async ([item, address]) => {
    const url = `http://${address}/orders?item=${item}`;
    return { item, ...(await cluster.answersTo("host1", { url, ...load })) };
  });
  const bothHaveOrders = (condition: string): Promise<void> =>
    eventuallyPasses(async () => {
      const items = `select distinct item from orders where ${condition} order by 1`;
      expect(await query(cluster, items)).toEqual(["direct", "proxy"]);
    });
  try {
    await bothHaveOrders("true");
    await change();
    await cluster.converged();
    await bothHaveOrders(`version = '${finalVersion}'`);
  } finally {
    writeFileSync(until, "");
    await Promise.allSettled(ordering);
  }

  const versions: Record<string, string[]> = {};
  for (const { item, sent, answers, failures } of await Promise.all(ordering)) {
    const refused = Object.keys(answers).filter((answer) => !answer.startsWith("201 "));
    expect({ failures, refused }, item).toEqual({ failures: {}, refused: [] });
    const orders = Object.keys(answers).map(
      (answer) => JSON.parse(answer.slice("201 ".length)) as { version: string; order: number },
    );
    const rows = await query(cluster, `select id, version from orders where item = '${item}'`);
    expect(rows, item).toHaveLength(sent);
    const acknowledged = orders.map(({ order, version }) => `${order}|${version}`);
    expect(rows.toSorted(), item).toEqual(acknowledged.toSorted());
    versions[item] = [...new Set(orders.map(({ version }) => version))].toSorted();
  }
  return versions;
}

/** @returns the rows, with `|` between their columns */
async function query(cluster: TestCluster, sql: string): Promise<string[]> {
  const psql = ["psql", "--no-align", "--tuples-only", "--command", sql];
  return (await execIn(cluster, "db", psql)).split("\n");
}

/** In the task of the service on host2. */
async function execIn(cluster: TestCluster, service: "db" | "etcd", command: readonly string[]) {
  const engine = cluster.engineOn("host2");
  const label = `com.docker.swarm.service.name=shop_${service}`;
  const id = await engine.output(["ps", "--quiet", `--filter=label=${label}`]);
  return engine.output(["exec", id, ...command]);
}
