/** What 10,000 schedules cost a manager while none is due, beside managers without schedules. */
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { MINUTE_MS, MINUTE_NS } from "../shared/core/time.js";
import type { ServiceSpec } from "../shared/docker-api/service-spec.js";
import { BenchCluster } from "./bench-cluster.js";
import { memoryMb } from "./process-memory.js";
import type { Figure, Progress, Report } from "./report.js";

const SERVICES = 10_000;
const AT_ONCE = 50;
/** V8 collects the garbage of the preparation in several steps, minutes after it. */
const SETTLE_MINUTES = 6;
const MEASURED_MINUTES = 3;

/** The spec of each service of a manager. The second shows what any 10,000 services cost. */
const MANAGERS: Readonly<Record<string, ((index: number) => ServiceSpec) | undefined>> = {
  empty: undefined,
  plain: () => ({ Mode: { Replicated: { Replicas: 0 } } }),
  scheduled: (index) => ({
    Mode: { ReplicatedJob: {} },
    Labels: {
      "skep.schedule": `${index % 60} ${index % 24} 29 2 *`,
      "skep.schedule.time-zone": "Europe/Berlin",
    },
  }),
};

export async function benchCron(progress: Progress): Promise<Report> {
  const clusters = Object.entries(MANAGERS).map(([name, specOf]) => {
    return { name, specOf, cluster: new BenchCluster([name], { kind: "process" }) };
  });
  try {
    for (const { cluster, name, specOf } of clusters) {
      progress(`preparing the manager "${name}"`);
      await cluster.create({ ListenAddr: "127.0.0.1:0", AdvertiseAddr: "127.0.0.1" });
      if (specOf !== undefined) await createServices(cluster, specOf);
    }
    progress(`measuring for ${SETTLE_MINUTES + MEASURED_MINUTES} minutes`);
    const figures = clusters.map(async ({ cluster, name }): Promise<Figure[]> => {
      const { pid } = cluster.first;
      const percents: number[] = [];
      while (percents.length < SETTLE_MINUTES + MEASURED_MINUTES) {
        const beforeNs = processorNs(pid);
        await sleep(MINUTE_MS);
        percents.push((100 * (processorNs(pid) - beforeNs)) / MINUTE_NS);
      }
      const value = percents.slice(SETTLE_MINUTES).reduce((a, b) => a + b) / MEASURED_MINUTES;
      const note = `each minute: ${percents.map((percent) => percent.toFixed(2)).join(", ")}`;
      return [
        { name: `${name}_cpu`, value, unit: "%", note },
        { name: `${name}_memory`, value: memoryMb(pid, "VmRSS"), unit: "MB" },
      ];
    });
    return { bench: "cron", figures: withPeers((await Promise.all(figures)).flat()) };
  } finally {
    for (const { cluster } of clusters) await cluster.end();
  }
}

/** Compares the manager that has schedules with the one that has as many other services. */
function withPeers(figures: readonly Figure[]): Figure[] {
  return figures.map((figure) => {
    const plain = figures.find(({ name }) => name.replace("plain_", "scheduled_") === figure.name);
    if (plain === undefined || plain === figure) return figure;
    return { ...figure, peers: [{ name: "services without a schedule", value: plain.value }] };
  });
}

async function createServices(
  { first }: BenchCluster,
  specOf: (index: number) => ServiceSpec,
): Promise<void> {
  const TaskTemplate = { ContainerSpec: { Image: "none", Args: ["true"] } };
  const clients = Array.from({ length: AT_ONCE }, async (_, client) => {
    for (let index = client; index < SERVICES; index += AT_ONCE) {
      const body = { Name: `s${index}`, TaskTemplate, ...specOf(index) };
      await first.request("POST /services/create", { body });
    }
  });
  await Promise.all(clients);
}

/** The scheduler's count has nanoseconds; the ticks of `stat` are too coarse for an idle process. */
function processorNs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((thread) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8")),
  );
  return threads.reduce((sum, ns) => sum + ns, 0);
}
