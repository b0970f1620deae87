/** Processor time per task that is started, updated and stopped: of Skep on all hosts, and of the engines. */
import { setTimeout as sleep } from "node:timers/promises";

import { type Part, processorSeconds } from "./cost/host-usage.js";
import { MeasuredService, type Networking, NETWORKINGS, TASKS } from "./cost/measured-service.js";
import type { Figure, Peer, Progress, Report } from "./report.js";

/** The wait for what follows the last container: names, statuses, removals. */
const SETTLE_MS = 3_000;
/** Of the engines' processor time. */
const START_TARGETS: Readonly<Record<Networking, number>> = {
  plain: 0.12,
  published: 0.2,
  overlay: 0.2,
};
/** Of the time for a task without a network. */
const OVERLAY_TARGET = 2;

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
      const target = step === "start" && { target: START_TARGETS[networking] };
      const peers: Peer[] = [{ name: "the engines", value: perTask("engine"), ...target }];
      const plain = figures.find(({ name }) => name === "start_plain_s");
      if (step === "start" && networking === "overlay" && plain !== undefined)
        peers.push({ name: "without a network", value: plain.value, target: OVERLAY_TARGET });
      figures.push({
        name: `${step}_${networking}_s`,
        value: perTask("skepd") + perTask("programs"),
        unit: "s",
        peers,
        note: `skepd alone ${perTask("skepd").toFixed(3)} s`,
      });
      progress(`${step}, ${networking}`);
    }
  }
  return { bench: "cost", figures };
}
