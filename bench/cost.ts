/** Processor time per task that is started, updated and stopped: of Skep on all hosts, and of the engines. */
import { setTimeout as sleep } from "node:timers/promises";

import { type Part, processorSeconds } from "./cost/host-usage.js";
import { MeasuredService, type Networking, NETWORKINGS, TASKS } from "./cost/measured-service.js";
import type { Figure, Progress, Report } from "./report.js";

/** The wait for what follows the last container: names, statuses, removals. */
const SETTLE_MS = 3_000;
const START_TARGETS_S: Partial<Record<Networking, number>> = { plain: 0.04, published: 0.08 };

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
      const target = step === "start" ? START_TARGETS_S[networking] : undefined;
      figures.push({
        name: `${step}_${networking}_s`,
        value: perTask("skepd") + perTask("programs"),
        unit: "s",
        ...(target !== undefined && { target }),
        note: `skepd alone ${perTask("skepd").toFixed(3)} s; the engines ${perTask("engine").toFixed(3)} s`,
      });
      progress(`${step}, ${networking}`);
    }
  }
  return { bench: "cost", figures };
}
