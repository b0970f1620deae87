/**
 * Processor time per task that is started, updated and stopped: of Skep on all hosts, and of the
 * engines.
 *
 * With an overlay network, V8's compiler takes a quarter of Skep's time. The rest is files and the
 * host's `ip`, `bridge` and `conntrack`, which netlink could replace.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { type Part, processorSeconds } from "./cost/host-usage.js";
import { MeasuredService, NETWORKINGS, TASKS } from "./cost/measured-service.js";
import { peerIf } from "./peer-cluster.js";
import type { Figure, Progress, Report } from "./report.js";

/** The wait for what follows the last container: names, statuses, removals. */
const SETTLE_MS = 3_000;
/** Of the engines' CPU time. */
const TARGETS: Readonly<Record<string, number>> = {
  start_plain_s: 0.12,
  start_published_s: 0.2,
  start_overlay_s: 0.25,
  update_overlay_s: 0.35,
};

export async function benchCost(progress: Progress): Promise<Report> {
  await using service = await MeasuredService.prepare(progress);
  const hosts = service.lab.hosts.map(({ name }) => name);
  await sleep(SETTLE_MS);
  const figures: Figure[] = [];
  for (const networking of NETWORKINGS) {
    for (const step of ["start", "update", "stop"] as const) {
      const before = processorSeconds(service.lab, hosts);
      await service[step](networking);
      await sleep(SETTLE_MS);
      const after = processorSeconds(service.lab, hosts);
      const perTask = (part: Part): number => (after[part] - before[part]) / TASKS;
      const name = `${step}_${networking}_s`;
      figures.push({
        name,
        value: perTask("skepd") + perTask("programs"),
        unit: "s",
        peers: peerIf("the engines", perTask("engine"), TARGETS[name]),
        note: `skepd alone ${perTask("skepd").toFixed(3)} s`,
      });
      progress(`${step}, ${networking}`);
    }
  }
  return { bench: "cost", figures };
}
