/** Switches a host of the shop off and on again while customers order, and records what happens. */
import type { Recording, Sample } from "../../../cli/report/core/recording.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { isWhole, type LabShop, type ShopState } from "./lab-shop.js";
import { isAcknowledged, type Order, ORDERS_PER_SECOND } from "./orders.js";

/** The shop is calm once it has acknowledged this many new orders in a row. */
const CALM_ORDERS = 4 * ORDERS_PER_SECOND;

export interface HostLoss {
  readonly host: string;
  readonly orders: readonly Order[];
  readonly recording: Recording;
}

/** @param candidates the primary's host is lost if it is among them, and otherwise the first */
export async function loseHost(
  shop: LabShop,
  candidates: readonly string[],
  print: (line: string) => void,
): Promise<HostLoss> {
  const { lab, signal } = shop;
  // After an earlier loss, one host has no task of the application to lose.
  await shop.skep("service", "rebalance", "shop_web");
  const { leader, primary = "" } = await shop.waitUntil("all tasks of the shop", isWhole);
  const [host = ""] = candidates.includes(primary) ? [primary] : candidates;
  shop.manager = lab.hosts.find(({ name }) => name !== host)?.name ?? host;
  print(`The primary is on ${primary}, and ${leader ?? "no host"} leads the cluster.`);

  const fromMs = systemClock.wallMs();
  const samples: Sample[] = [];
  const incident = { kind: "off" as const, host, wasLeader: host === leader, atMs: 0, untilMs: 0 };
  const report = (event: string): void =>
    print(`${((systemClock.wallMs() - incident.atMs) / 1000).toFixed(1).padStart(5)} s  ${event}`);
  const watch = (awaited: string, holds: (state: ShopState) => boolean): Promise<ShopState> =>
    shop.waitUntil(awaited, (state) => {
      samples.push({ ...state, atMs: systemClock.wallMs() });
      return holds(state);
    });

  const orders = await shop.withOrders(async (ended) => {
    await watch("the first orders", becomesCalm(ended));
    const lost = await shop.tasksOn(host);
    incident.atMs = systemClock.wallMs();
    report(`${host} is switched off`);
    await lab.off(host);
    await watch(`${host} to be down`, ({ readyHosts }) => !readyHosts.includes(host));
    // The lost tasks seem to run again between the host's return and its first report.
    const isRepaired = (state: ShopState): boolean =>
      isWhole(state) && !lost.some((id) => state.running.includes(id));
    report(`${host} is down`);
    const next = await watch("a primary", (state) => state.primary !== undefined);
    report(`the primary is on ${next.primary ?? ""}`);
    await watch(`orders without ${host}`, becomesCalm(ended));
    incident.untilMs = systemClock.wallMs();
    report(`the last ${CALM_ORDERS} orders have succeeded; ${host} is switched on`);
    await Promise.all([lab.on(host, signal), watch(`the members on ${host}`, isRepaired)]);
    report("the database has three members again");
    await watch(`orders with ${host}`, becomesCalm(ended));
  });
  const recording: Recording = {
    system: "Skep",
    fromMs,
    untilMs: systemClock.wallMs(),
    incidents: [incident],
    requests: orders.map((order) => ({
      ...order,
      target: order.item,
      host: "",
      isAnswered: isAcknowledged(order),
    })),
    calls: { kind: "reads", atMs: samples.map(({ atMs }) => atMs) },
    samples,
  };
  return { host, orders, recording };
}

function becomesCalm(ended: readonly Order[]): () => boolean {
  const sinceMs = systemClock.wallMs();
  return () => {
    const latest = ended.filter(({ sentAtMs }) => sentAtMs >= sinceMs).slice(-CALM_ORDERS);
    return latest.length === CALM_ORDERS && latest.every(isAcknowledged);
  };
}
