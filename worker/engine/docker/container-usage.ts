/** Reads the CPU time and memory of containers from the engine. */
import { Limiter } from "../../../shared/async/limiter.js";
import { NS_PER_MS } from "../../../shared/core/time.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import { undefinedIfMissing } from "../../../shared/engine/response-status.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { TaskUsage } from "../engine.js";

/** Each request takes the engine about a millisecond. */
const CONCURRENT_REQUESTS = 8;

interface ContainerStats {
  /** This field and the others are absent in the stats of a container that has ended. */
  readonly cpu_stats?: { readonly cpu_usage?: { readonly total_usage?: number } };
  readonly memory_stats?: {
    readonly usage?: number;
    readonly stats?: Readonly<Record<string, number>>;
  };
}

/**
 * @param containers ids by task; those that have ended are left out of the result
 * @throws EngineUnavailableError
 */
export async function readContainerUsage(
  client: EngineClient,
  containers: ReadonlyMap<TaskId, string>,
  signal: AbortSignal,
): Promise<ReadonlyMap<TaskId, TaskUsage>> {
  const requests = new Limiter(CONCURRENT_REQUESTS);
  const docker = dockerodeOf(client, signal);
  // Without `one-shot` the engine waits a second for a second sample.
  const read = (id: string): Promise<ContainerStats | undefined> =>
    docker.getContainer(id).stats({ stream: false, "one-shot": true }).catch(undefinedIfMissing);
  const usages = await Promise.all(
    [...containers].map(async ([taskId, id]) => ({
      taskId,
      usage: usageOf(await requests.run(() => read(id), signal)),
    })),
  );
  const byTask = new Map<TaskId, TaskUsage>();
  for (const { taskId, usage } of usages) if (usage !== undefined) byTask.set(taskId, usage);
  return byTask;
}

function usageOf(stats: ContainerStats | undefined): TaskUsage | undefined {
  const cpuNs = stats?.cpu_stats?.cpu_usage?.total_usage;
  const memory = stats?.memory_stats;
  if (cpuNs === undefined || memory?.usage === undefined) return undefined;
  // The page cache that the kernel can drop does not count, as in `docker stats`. The first name is
  // from cgroup v1, and the second from v2.
  const cacheBytes = memory.stats?.["total_inactive_file"] ?? memory.stats?.["inactive_file"] ?? 0;
  return { cpuMs: cpuNs / NS_PER_MS, memoryBytes: Math.max(0, memory.usage - cacheBytes) };
}
