/**
 * A large cluster in normal use: a thousand services with ten replicas on two hundred nodes, one
 * manager process. Services are scaled one by one while a client lists them continuously.
 */
import { systemClock } from "../shared/ports/system-clock.js";
import type { LoopDelay } from "./agents/loop-probe.js";
import { LargeCluster } from "./large/large-cluster.js";
import { median, type Progress, type Report } from "./report.js";

const SERVICES = 1_000;
const REPLICAS = 10;
/** Replicas added by each scale. */
const MORE = 5;
const SCALES = 40;
const SCALE_EVERY_MS = 250;
const NEVER = new AbortController().signal;

interface NormalUse {
  readonly listsMs: readonly number[];
  readonly scalesMs: readonly number[];
  readonly delay: LoopDelay;
  readonly cores: number;
}

export async function benchLarge(progress: Progress): Promise<Report> {
  await using cluster = await LargeCluster.start();
  const beganMs = systemClock.nowMs();
  await cluster.fill(SERVICES, REPLICAS);
  const filledS = (systemClock.nowMs() - beganMs) / 1000;
  progress(`${SERVICES} services of ${REPLICAS} run after ${filledS.toFixed(1)} s`);
  return reportOf(filledS, await measureUse(cluster), cluster.manager.peakBytes);
}

/** Scales services one by one while another client lists them. */
async function measureUse(cluster: LargeCluster): Promise<NormalUse> {
  const { manager } = cluster;
  await manager.loopDelay(); // discards the delay measured so far
  const beganMs = systemClock.nowMs();
  const beganCpu = manager.cpuSeconds;
  const scalesMs: number[] = [];
  const [, listsMs] = await cluster.listDuring(async () => {
    for (let scale = 0; scale < SCALES; scale++) {
      scalesMs.push(await scaleOne(cluster, scale));
      await systemClock.sleep(SCALE_EVERY_MS, NEVER);
    }
  });
  const delay = await manager.loopDelay();
  const cores = (manager.cpuSeconds - beganCpu) / ((systemClock.nowMs() - beganMs) / 1000);
  return { listsMs, scalesMs, delay, cores };
}

/** @returns milliseconds until the added replicas run */
async function scaleOne(cluster: LargeCluster, number: number): Promise<number> {
  const beganMs = systemClock.nowMs();
  await cluster.scale(number, REPLICAS + MORE);
  await cluster.untilRunning(SERVICES * REPLICAS + (number + 1) * MORE);
  return systemClock.nowMs() - beganMs;
}

function reportOf(
  filledS: number,
  { listsMs, scalesMs, delay, cores }: NormalUse,
  peakBytes: number,
): Report {
  return {
    bench: "large",
    figures: [
      { name: "filled_s", value: filledS, unit: "s", note: `${SERVICES * REPLICAS} tasks` },
      { name: "service_ls_ms_median", value: median(listsMs), unit: "ms" },
      { name: "service_ls_ms_max", value: Math.max(...listsMs), unit: "ms", target: 100 },
      { name: "scale_running_ms_median", value: median(scalesMs), unit: "ms" },
      { name: "scale_running_ms_max", value: Math.max(...scalesMs), unit: "ms", target: 1_000 },
      { name: "loop_delay_ms_p999", value: delay.p999Ms, unit: "ms", target: 50 },
      { name: "loop_delay_ms_max", value: delay.maxMs, unit: "ms" },
      { name: "manager_cores", value: cores, unit: "x" },
      { name: "manager_peak_mb", value: peakBytes / 2 ** 20, unit: "MB" },
    ],
  };
}
