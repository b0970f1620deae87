/** Asks the standbys for their ages, which change too often to be stored. */
import { childController } from "../../../../shared/async/signals.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { NodeMoments } from "../../../../shared/model/standby/moment.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { FeatureMemory } from "../../../leader/core/feature-memory.js";
import type { Loop, LoopContext } from "../../../leader/loops/loop.js";
import { standbyNodeIds } from "../operations/core/standbys/show-standby.js";
import { type NodeVolumes, readMoments } from "../operations/transport/node-volumes.js";
import { LAST_STANDBY_ANSWERS } from "./core/standby-metrics.js";

/** A node answers from its memory. One that takes longer must not hold up a list. */
const ANSWER_LIMIT_MS = SECOND_MS;
/** This is a little shorter than the usual period of scrapes. */
const POLL_PERIOD_MS = 10 * SECOND_MS;

interface Asking {
  readonly volumes: NodeVolumes;
  readonly clock: Clock;
}

/** Leaves out the nodes that fail, or do not answer in time. */
export async function askStandbys(
  { clock, volumes }: Asking,
  nodeIds: readonly NodeId[],
  signal: AbortSignal,
): Promise<ReadonlyMap<NodeId, NodeMoments>> {
  const answers = new Map<NodeId, NodeMoments>();
  using limit = childController(signal);
  const timer = clock.after(ANSWER_LIMIT_MS, () => limit.abort());
  const ask = async (nodeId: NodeId): Promise<void> => {
    try {
      answers.set(nodeId, await readMoments(volumes, nodeId, limit.signal));
    } catch (error) {
      if (!(error instanceof ClusterError) && !limit.signal.aborted) throw error;
    }
  };
  await Promise.all(nodeIds.map(ask)).finally(() => timer.cancel());
  return answers;
}

/** Keeps the ages for the metrics, whose scrape cannot wait for nodes. */
export function standbyPoller(
  context: Asking & LoopContext & { readonly memory: FeatureMemory },
): Loop {
  const { memory, store } = context;
  memory.delete(LAST_STANDBY_ANSWERS);
  return {
    name: "standby poller",
    periodMs: POLL_PERIOD_MS,
    async pass({ signal }) {
      const answers = await askStandbys(context, standbyNodeIds(store.committed), signal);
      memory.set(LAST_STANDBY_ANSWERS, answers);
    },
  };
}
