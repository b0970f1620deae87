/**
 * Gives each set one standby. The subject is the set's first volume.
 *
 * A standby is given up only just after the primary has answered. The state calls a silent node ready for some
 * seconds, and the standby would then be all that is left.
 */
import { preferring } from "../../../../../../shared/core/choose.js";
import { MINUTE_MS, SECOND_MS } from "../../../../../../shared/core/time.js";
import { isDown, type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { keepsRunning } from "../../../../../../shared/model/service.js";
import { isReady } from "../../../../../../shared/model/task.js";
import type { Standby, Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import { waitUpTo } from "../../../../../leader/operations/core/step.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import { operationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  isPooled,
  setOf,
  type StandbyVolume,
} from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import {
  isCommitted,
  isConversion,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import {
  currentCopy,
  currentNode,
} from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf, slotsOf, tasksOfUser } from "../copies.js";
import { change, orderEffect, type Step, type VolumePlanningInput } from "../step.js";
import { askPrimary, untilAnswered } from "./ask-primary.js";
import {
  candidates,
  chooseStandby,
  hasMomentOfCurrentCopy,
  hasSnapshots,
  isInMaintenance,
  standbyRefusal,
} from "./choose-standby.js";

/** A host reboots within this time, and then needs only the difference. */
const MAINTENANCE_MS = 5 * MINUTE_MS;
/** An update that starts its tasks first takes room for about so long. */
const UNFIT_MS = MINUTE_MS;
/** The next standby waits for the services at most this long after their copies were replaced. */
const START_MS = 30 * SECOND_MS;
/** The start or end of any task can change where the services fit, but the search is too costly to repeat after each. */
const RECHECK_MS = 15 * SECOND_MS;
const IDLE: Step = { kind: "wait", name: "idle", wakeInMs: RECHECK_MS };
const UNTIL_STARTED: Step = { kind: "wait", name: "start", wakeInMs: SECOND_MS };

interface SetInput extends VolumePlanningInput {
  readonly primary: Node;
  /** The services of all these volumes must fit on the standby. */
  readonly set: readonly StandbyVolume[];
  /** The volumes of the set that can have a standby now. */
  readonly pooled: readonly StandbyVolume[];
}

export function planStandby(input: VolumePlanningInput, key: string): Step | undefined {
  const { view } = input;
  const whole = setOf(view, key);
  if (whole[0]?.key !== key) return undefined;
  const primary = livePrimary(view, whole);
  if (primary === undefined) return followRejoinedHost(view, whole);
  if (whole.some((volume) => mayBeOutdated(view, volume) || isBeingReplaced(view, volume)))
    return undefined;

  const set = whole.filter(({ standby }) => standby.isEnding !== true);
  const pooled = set.filter((volume) => canBeSent(view, volume));
  const ofSet = { ...input, primary, set, pooled };
  const step = dropUnusable(ofSet, whole);
  if (step !== undefined || pooled.length === 0) return step;
  const standby = mainStandby(ofSet);
  return standby === undefined ? chooseFirst(ofSet) : gatherOn(ofSet, standby);
}

/** Undefined if a copy that has a standby is out of reach. Volumes without one do not hold up the others. */
function livePrimary(view: StoreView, set: readonly StandbyVolume[]): Node | undefined {
  if (set.some((volume) => volume.standby.node !== undefined && !homeOf(view, volume)))
    return undefined;
  return set.map((volume) => homeOf(view, volume)).find((node) => node?.status.state === "ready");
}

/** Such an operation may read the standby, or revoke its lease. */
function isBeingReplaced(view: StoreView, volume: Volume): boolean {
  const operation = operationOf(view, volume.key);
  if (operation === undefined || isConversion(operation)) return false;
  if (isCommitted(operation)) return currentCopy(volume)?.renameTo !== undefined;
  return ["move", "restore", "revert"].includes(operation.operation);
}

function canBeSent(view: StoreView, volume: StandbyVolume): boolean {
  const copy = currentCopy(volume);
  if (volume.standby.node !== undefined) return true;
  return copy?.name === volume.name && copy.renameTo === undefined && isPooled(view, copy);
}

/** A standby that is down renews no lease, so the loss of the managers would fence its primary. */
function dropUnusable(input: SetInput, whole: readonly StandbyVolume[]): Step | undefined {
  const { primary, view } = input;
  const isGone = (id: Node["id"] | undefined): boolean =>
    id !== undefined && (view.node(id) === undefined || isDown(view.node(id)));
  const volumes: Volume[] = [];
  for (const volume of whole) {
    const { isEnding = false, nextNodeId, node } = volume.standby;
    if ((node ?? nextNodeId) === undefined) continue;
    if (isEnding || isGone(node?.id)) volumes.push(withoutNodes(volume));
    else if (isGone(nextNodeId)) volumes.push(withNext(volume, undefined));
  }
  if (volumes.length === 0) return undefined;
  return askPrimary(input, primary) ?? change({ volumes });
}

/** Where sets have merged, this is the best of their standbys. */
function mainStandby({ pooled, set, view }: SetInput): Node | undefined {
  const countOf = ({ id }: Node): number =>
    pooled.filter(({ standby }) => standby.node?.id === id).length;
  const ids = new Set(pooled.map(({ standby }) => standby.node?.id));
  const nodes = [...ids].map((id) => id && view.node(id)).filter((node) => node !== undefined);
  const byFit = preferring<Node>((node) => standbyRefusal(view, set, node) === undefined);
  return nodes.sort((a, b) => byFit(a, b) || countOf(b) - countOf(a) || (a.id < b.id ? -1 : 1))[0];
}

function chooseFirst(input: SetInput): Step {
  const { pooled, set, view } = input;
  const node = chooseStandby(view, set);
  if (node === undefined) return IDLE;
  // After a move, the former primary has the last round, so it can protect the set at once.
  const needsTransfer = !pooled.every((volume) => hasMomentOfCurrentCopy(node, volume));
  if (needsTransfer && isStartingOnNewCopies(input)) return UNTIL_STARTED;
  const needsFullTransfer = !pooled.some((volume) => hasSnapshots(node, volume));
  const wait = needsFullTransfer ? awaitReturn(input) : undefined;
  return wait ?? change({ volumes: pooled.map((volume) => withNode(input, volume, node)) });
}

/** Visitors wait for this start. A transfer, and the freezes of the rounds, would slow it down. */
function isStartingOnNewCopies({ atMs, pooled, primary, view }: SetInput): boolean {
  const replaced = pooled.filter(({ copies }) =>
    // The clock of another leader may have been ahead.
    copies.some((copy) => Math.abs(atMs - replacementTimeMs(copy)) < START_MS),
  );
  const awaited = slotsOf(view, replaced).filter(({ service }) => keepsRunning(service));
  return awaited.some(
    (user) => !tasksOfUser(view, user).some((task) => task.nodeId === primary.id && isReady(task)),
  );
}

/** A lost copy may have left the record, so the time at which an operation has begun to build the current one counts too. */
function replacementTimeMs({ origin, replacedAtMs, role, snapshot }: VolumeCopy): number {
  if (role === "current") return origin.operationId === undefined ? -Infinity : origin.atMs;
  // The snapshot of a release has such a time too, although nothing has replaced it.
  return snapshot === undefined ? (replacedAtMs ?? -Infinity) : -Infinity;
}

/** Waits for a node with snapshots of the set whose maintenance has just begun. */
function awaitReturn(input: SetInput): Step | undefined {
  const { atMs, pooled, view } = input;
  const isExpected = candidates(view, pooled).some(
    (node) =>
      pooled.some((volume) => hasSnapshots(node, volume)) &&
      isInMaintenance(view, node) &&
      atMs - node.updatedAtMs < MAINTENANCE_MS,
  );
  return isExpected ? waitAndRecheck(input, "return", MAINTENANCE_MS) : undefined;
}

/** Brings all volumes to one standby that fits. A standby that does not fit is better than none, and stays until then. */
function gatherOn(input: SetInput, standby: Node): Step {
  const { pooled, set, view } = input;
  const joining = pooled.filter((volume) => volume.standby.node === undefined);
  if (joining.length > 0)
    return change({ volumes: joining.map((volume) => withNode(input, volume, standby)) });

  const [nextId] = pooled
    .map((volume) => volume.standby.nextNodeId)
    .filter((id) => id !== undefined);
  const next = nextId && view.node(nextId);
  if (next !== undefined) return changeTo(input, next);

  const isSplit = pooled.some((volume) => volume.standby.node?.id !== standby.id);
  const fits = standbyRefusal(view, set, standby) === undefined;
  if (fits) return isSplit ? changeTo(input, standby) : IDLE;
  const better = chooseStandby(view, set);
  if (better === undefined) return isSplit ? changeTo(input, standby) : IDLE;
  const graceMs = isInMaintenance(view, standby) ? MAINTENANCE_MS : UNFIT_MS;
  return waitAndRecheck(input, `unfit ${standby.id}`, graceMs) ?? changeTo(input, better);
}

/** A change that has begun is finished, also if the former standby fits again. */
function changeTo(input: SetInput, next: Node): Step {
  const { pooled, primary, set, view } = input;
  const leaving = pooled.filter(({ standby }) => standby.node?.id !== next.id);
  const isMarked = (volume: StandbyVolume): boolean =>
    volume.standby.nextNodeId === (leaving.includes(volume) ? next.id : undefined);
  if (!pooled.every(isMarked))
    return change({
      volumes: pooled.map((volume) =>
        withNext(volume, leaving.includes(volume) ? next : undefined),
      ),
    });

  const isOnlyMerge = mainStandby(input) === next && chooseStandby(view, set) === undefined;
  if (standbyRefusal(view, set, next) !== undefined && !isOnlyMerge)
    return (
      waitAndRecheck(input, `unfit next ${next.id}`, UNFIT_MS) ??
      change({ volumes: leaving.map((volume) => withNext(volume, undefined)) })
    );

  if (!leaving.every((volume) => hasMomentOfCurrentCopy(next, volume))) return IDLE;
  // The report may be from an earlier time as a standby, so a round proves that the moment is recent.
  const keys = leaving.map(({ key }) => key);
  const round = orderEffect(primary.id, { kind: "round", receiverId: next.id, keys });
  return (
    untilAnswered(input, `round ${next.id} ${keys.join()}`, round) ??
    change({ volumes: leaving.map((volume) => withNode(input, volume, next)) })
  );
}

/** The host of a lost volume's standby has joined again as another node. Its snapshots and the lease are the same. */
function followRejoinedHost(view: StoreView, set: readonly StandbyVolume[]): Step | undefined {
  const volumes: Volume[] = [];
  for (const volume of set) {
    const { node: recorded } = volume.standby;
    if (recorded === undefined || currentNode(view, volume)?.status.state === "ready") continue;
    const former = view.node(recorded.id);
    if (former !== undefined && !isDown(former)) continue;
    const rejoined = candidates(view, [volume]).find(
      (node) =>
        node.status.state === "ready" &&
        nodeHostname(node) === recorded.hostname &&
        (former === undefined || former.status.address === node.status.address) &&
        hasSnapshots(node, volume),
    );
    if (rejoined === undefined) continue;
    const standby = { ...policyOf(volume), node: { ...recorded, id: rejoined.id } };
    volumes.push({ ...volume, standby });
  }
  return volumes.length > 0 ? change({ volumes }) : undefined;
}

function waitAndRecheck(input: SetInput, name: string, limitMs: number): Step | undefined {
  const wait = waitUpTo(input, name, limitMs);
  return wait && { ...wait, wakeInMs: Math.min(RECHECK_MS, wait.wakeInMs ?? Infinity) };
}

function withNode({ atMs, newId }: SetInput, volume: StandbyVolume, node: Node): Volume {
  const chosen = {
    id: node.id,
    hostname: nodeHostname(node),
    copyId: currentCopy(volume)?.id ?? "",
    leaseId: newId(),
    sinceMs: atMs,
  };
  return { ...volume, standby: { ...policyOf(volume), node: chosen } };
}

function withNext(volume: StandbyVolume, next: Node | undefined): Volume {
  const { nextNodeId: _former, ...standby } = volume.standby;
  return { ...volume, standby: { ...standby, ...(next && { nextNodeId: next.id }) } };
}

function withoutNodes(volume: StandbyVolume): Volume {
  return { ...volume, standby: policyOf(volume) };
}

function policyOf({ standby }: StandbyVolume): Standby {
  const { nextNodeId: _next, node: _node, ...policy } = standby;
  return policy;
}
