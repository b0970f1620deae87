/** Builds the scratch copies that are clones in a pool. That takes a moment, whatever their size. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import type { ReceivedMoment } from "../../../../../../shared/model/standby/moment.js";
import type { Part } from "../../../../../../shared/records/volume-operation.js";
import { fail, firstStep } from "../../../../../leader/operations/core/step.js";
import { copyOfPart, requireHome, untilConnected, volumeOf } from "../copies.js";
import { orderEffect, perform, type Step } from "../step.js";
import { takeOverStep, UNFENCED_STEP } from "./fence.js";
import { labelsOfCopy, type RunWithParts } from "./parts.js";
import { leaseOf, timeOfMoment } from "./standby-moment.js";

/** After a round that took no longer, the last one has little left to send. */
const QUICK_ROUND_MS = 2 * SECOND_MS;
/** The rounds of a volume that is written faster than it is sent never get shorter. */
const EARLY_ROUNDS_MAX = 5;

/** Sends the volumes of a move while their services run. */
export function sendEarlyRounds(run: RunWithParts): Step | undefined {
  return firstStep(sentParts(run), ([primaryId, parts]) => {
    for (let count = 1; count <= EARLY_ROUNDS_MAX; count++) {
      const name = `round ${count} from ${primaryId}`;
      const step = sendRound(run, { name, parts, primaryId });
      const { endedMs = 0, startedMs = 0 } = run.results.get(name) ?? {};
      if (step !== undefined || endedMs - startedMs <= QUICK_ROUND_MS) return step;
    }
    return undefined;
  });
}

/** Sends the last round of a move, and clones it. */
export function cloneLastRound(run: RunWithParts, holdId: string): Step | undefined {
  return firstStep(sentParts(run), ([primaryId, parts]) => {
    const name = `last round from ${primaryId}`;
    return (
      sendRound(run, { name, parts, primaryId, holdId }) ??
      cloneMoment(run, parts, run.results.get(name)?.moment)
    );
  });
}

/** Clones the moment with which the standby has taken over. */
export function cloneStandby(run: RunWithParts): Step | undefined {
  const parts = run.parts.filter(({ source }) => source === "standby");
  return cloneMoment(run, parts, takenOver(run, run.nodeId)?.moment);
}

/** The time of the moment with which the volume's standby has taken over. Undefined if it has not answered with one. */
export function takenOverAtMs(run: RunWithParts, key: string): number | undefined {
  const lease = leaseOf(volumeOf(run.view, key));
  const isCloned = run.parts.some((part) => part.key === key && part.source === "standby");
  const nodeId = isCloned ? run.nodeId : lease?.standbyId;
  const answer = nodeId && takenOver(run, nodeId);
  return answer?.moment && timeOfMoment(run, answer.moment, answer.endedMs);
}

function takenOver(
  { parts, results }: RunWithParts,
  nodeId: NodeId,
): { readonly endedMs: number; readonly moment?: ReceivedMoment | undefined } | undefined {
  const unfenced = results.get(UNFENCED_STEP);
  if (unfenced === undefined) return results.get(takeOverStep(nodeId));
  const first = parts.find(({ source }) => source === "standby");
  const moment = unfenced.received?.moments.find(({ volumes }) =>
    volumes.some(({ key }) => key === first?.key),
  );
  return { endedMs: unfenced.endedMs, moment };
}

/** Makes the copies that a backup reads, all of one moment. */
export function takeSnapshot(run: RunWithParts): Step | undefined {
  const { nodeId, view } = run;
  const copies = run.parts
    .filter((part) => part.source === "current" && part.via === "snapshot")
    .map((part) => ({
      key: part.key,
      from: { name: volumeOf(view, part.key).name, id: part.formerId ?? "" },
      to: { name: copyOfPart(view, part).name, id: part.copyId },
    }));
  if (copies.length === 0) return undefined;
  const effect = orderEffect(nodeId, { kind: "snapshot", copies });
  return perform(run, "snapshot", effect, "taking a snapshot");
}

interface Round {
  readonly name: string;
  readonly primaryId: NodeId;
  readonly parts: readonly Part[];
  readonly holdId?: string;
}

function sendRound(run: RunWithParts, { holdId, name, parts, primaryId }: Round): Step | undefined {
  const keys = parts.map(({ key }) => key);
  const cloneIds = Object.fromEntries(parts.map(({ copyId, key }) => [key, copyId]));
  const last = holdId !== undefined && { holdId, cloneIds };
  const order = { kind: "round", receiverId: run.nodeId, keys, ...last } as const;
  const text = holdId === undefined ? "sending while the services run" : "sending the last changes";
  return untilConnected(run, primaryId) ?? perform(run, name, orderEffect(primaryId, order), text);
}

/** The services wait meanwhile, so one order makes all clones. */
function cloneMoment(
  run: RunWithParts,
  parts: readonly Part[],
  moment: ReceivedMoment | undefined,
): Step | undefined {
  const { nodeId, view } = run;
  if (parts.length === 0) return undefined;
  const copies = parts.map((part) => {
    const { copyId, formerId, key } = part;
    const { snapshotId } =
      moment?.volumes.find((volume) => volume.key === key && volume.copyId === formerId) ??
      fail(`the node has no snapshot of the current copy of ${key}`);
    return {
      from: { key, id: snapshotId },
      to: { name: copyOfPart(view, part).name, id: copyId },
      labels: labelsOfCopy(run, volumeOf(view, key)),
    };
  });
  const name = `clone ${parts.map(({ key }) => key).join()}`;
  return perform(run, name, orderEffect(nodeId, { kind: "clone", copies }));
}

/** The parts that rounds bring, by their primary. */
function sentParts({ parts, view }: RunWithParts): ReadonlyMap<NodeId, readonly Part[]> {
  const sent = new Map<NodeId, Part[]>();
  for (const part of parts) {
    if (part.source !== "current" || part.via !== "rounds") continue;
    const { id } = requireHome(view, volumeOf(view, part.key));
    sent.getOrInsert(id, []).push(part);
  }
  return sent;
}
