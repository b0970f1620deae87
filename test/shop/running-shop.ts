/** The shop with a single database in a laboratory, and customers who place orders in it. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { ADDRESS_OF, HOSTS, type TestCluster } from "../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { skepOn } from "../e2e/skep-on.js";
import type { CommandResult } from "../setup/command-line.js";
import { patienceMs } from "../setup/patience.js";
import { appImage, BEHIND_TRAEFIK, buildApp, importImages } from "./images.js";

/** The large images are imported only where they run. Traefik runs on the manager. */
const IMAGES = { host1: "proxy", host2: "db", host3: "cache" } as const;
const PLACEMENT = {
  db: { deploy: { placement: { constraints: ["node.hostname == host2"] } } },
  cache: { deploy: { placement: { constraints: ["node.hostname == host3"] } } },
};

/** Through Traefik, and through the application's own published port. */
export const ENTRANCES = { proxy: `${ADDRESS_OF.host2}:8080`, direct: `${ADDRESS_OF.host3}:3000` };
const ORDERS_PER_SECOND = 20;
/** The first run on a machine downloads the programs. */
export const SET_UP_TIMEOUT_MS = patienceMs(15 * 60_000);

export interface ShopChange {
  readonly flags?: readonly string[];
  /** The content of a config that `web` gets. */
  readonly config?: string;
}

/** Deploys version 1. The hosts have version 2, too. */
export async function openShop(cluster: TestCluster): Promise<void> {
  await Promise.all(
    HOSTS.map(async (host) => {
      const engine = cluster.engineOn(host);
      await importImages(engine, ["node", "etcd", IMAGES[host]]);
      for (const version of ["1", "2"]) await buildApp(engine, version);
    }),
  );
  const create = ["secret", "create", "shop_db_password", "-"];
  expectSuccess(await cluster.skepOn("host1").run(create, randomUUID()));
  expectSuccess(await deploy(cluster, "1"));
  await cluster.converged();
}

export function deploy(
  { lab }: TestCluster,
  version: string,
  { config, flags = [] }: ShopChange = {},
): Promise<CommandResult> {
  const skep = skepOn(lab.host("host1"), { APP_IMAGE: appImage(version) });
  const services = { ...PLACEMENT, ...(config && { web: { configs: ["site"] } }) };
  const override = { services, ...(config && { configs: { site: { content: config } } }) };
  const line = ["stack", "deploy", "--resolve-image=never", ...BEHIND_TRAEFIK, "-c", "-"];
  return skep.run([...line, ...flags], JSON.stringify(override));
}

export function expectSuccess({ code, stdout, stderr }: CommandResult): void {
  expect(code, stdout + stderr).toBe(0);
}

/**
 * Places orders at both entrances from before `change` until `finalVersion` has served both after
 * it. Expects that every request succeeds, and that the rows are exactly the acknowledged orders.
 * @returns the versions that answered at each entrance
 */
export async function whileOrdering(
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
export async function query(cluster: TestCluster, sql: string): Promise<string[]> {
  const psql = ["psql", "--no-align", "--tuples-only", "--command", sql];
  return (await cluster.skepOn("host1").output(["exec", "shop_db", ...psql])).split("\n");
}
