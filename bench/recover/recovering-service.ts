/** The measured service of the recovery benchmarks, and the wait until all nodes are ready. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import type { EngineCalls } from "../engine-calls.js";
import type { HostContainers } from "../host-containers.js";
import { RUN_LABEL } from "../start-events.js";

/** Slower recoveries fail the benchmark. */
export const LIMIT_MS = 60_000;
export const REPLICAS_PER_HOST = 2;
/** A host that was lost repeatedly counts as ready only after some time. */
const READY_LIMIT_MS = 120_000;
const POLL_EVERY_MS = 100;
const IMAGE = "skep/busybox:1";

export interface SeenNode {
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean; readonly Reachability: string };
}

/** @returns the nodes once all are ready */
export async function untilAllReady(api: EngineCalls): Promise<SeenNode[]> {
  const limit = AbortSignal.timeout(READY_LIMIT_MS);
  for (;;) {
    // Fails during an election.
    const nodes = await api.call<SeenNode[]>("GET", "/nodes").catch(() => undefined);
    if (nodes?.every(isReady) === true) return nodes;
    await systemClock.sleep(POLL_EVERY_MS, limit);
  }
}

function isReady({ ManagerStatus: manager, Status }: SeenNode): boolean {
  return (
    Status.State === "ready" && (manager === undefined || manager.Reachability === "reachable")
  );
}

export function serviceSpec(run: string, replicas: number): ServiceSpec {
  return {
    Name: run,
    TaskTemplate: {
      ContainerSpec: {
        Image: IMAGE,
        Command: ["sleep", "10000"],
        Labels: { [RUN_LABEL]: run },
        // `sleep` as PID 1 ignores SIGTERM.
        StopSignal: "SIGKILL",
      },
    },
    Mode: { Replicated: { Replicas: replicas } },
  };
}

/** Start times of the containers that replaced the victim's (wall clock, ms). */
export function replacementsOf(
  containers: HostContainers,
  before: ReadonlySet<string>,
  victim: string,
): number[] {
  return containers.running
    .filter(({ id, host }) => !before.has(id) && host !== victim)
    .map(({ startedAtMs }) => startedAtMs);
}
