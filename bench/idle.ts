/** What a manager and a worker use while nothing happens, with ten tasks each and a published port. */
import { setTimeout as sleep } from "node:timers/promises";

import { memoryMb, type Part, processorSeconds } from "./cost/host-usage.js";
import { MeasuredService } from "./cost/measured-service.js";
import type { Figure, Progress, Report } from "./report.js";

const SETTLE_MS = 30_000;
/** A multiple of the periods of the daemon's checks. In a single minute, one burst would dominate. */
const MEASURED_S = 180;
const ROLES = [
  { role: "manager", host: "host1", cpuTarget: 1, memoryTarget: 100 },
  { role: "worker", host: "host2", cpuTarget: 0.7, memoryTarget: 80 },
] as const;

export async function benchIdle(progress: Progress): Promise<Report> {
  await using service = await MeasuredService.prepare(progress);
  await service.start("published");
  await sleep(SETTLE_MS);
  const measured = ROLES.map(async ({ cpuTarget, host, memoryTarget, role }): Promise<Figure[]> => {
    const before = processorSeconds(service.lab, [host]);
    await sleep(MEASURED_S * 1_000);
    const after = processorSeconds(service.lab, [host]);
    const percent = (part: Part): number => (100 * (after[part] - before[part])) / MEASURED_S;
    const memory = memoryMb(service.lab, host);
    return [
      {
        name: `${role}_cpu`,
        value: percent("skepd") + percent("programs"),
        unit: "%",
        target: cpuTarget,
        note: `skepd alone ${percent("skepd").toFixed(1)} %; the engine ${percent("engine").toFixed(1)} %`,
      },
      {
        name: `${role}_memory`,
        value: memory.skepd,
        unit: "MB",
        target: memoryTarget,
        note: `its programs ${memory.programs.toFixed(0)} MB more`,
      },
    ];
  });
  return { bench: "idle", figures: (await Promise.all(measured)).flat() };
}
