/**
 * Takes one snapshot of a stack's pooled volumes before the first new task of a release starts. If the update stops the
 * old tasks first, the snapshot is taken between their end and that start. Whatever fails here, the deployment goes on.
 */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { DeploymentPlan } from "../../../../../../shared/docker-api/deployment.js";
import type { ServiceStep } from "../../../../../../shared/docker-api/stack-plan.js";
import { assert } from "../../../../../../shared/errors/assert.js";
import { isPlaced } from "../../../../../../shared/model/task.js";
import type { Volume, VolumeCopy } from "../../../../../../shared/records/volume.js";
import {
  allVolumes,
  nodeOfCopy,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { keptName } from "../../../../../scheduling/volumes/core/model/copy-names.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord } from "../../../../../store/records/core/read-records.js";
import { liveNodeOf } from "../../../../volumes/operations/core/copies.js";
import { asDiscarded } from "../../../../volumes/operations/core/steps/release-snapshots.js";
import { isBeingTaken, pooledVolumes, type VolumeWithCopy } from "../../plan/core/snapshots.js";
import { createsTasks } from "../../plan/core/wanted-spec.js";
import { type DeploymentStep, type StageInput, waitAtMost, warning } from "../deployment-step.js";
import { liveTasksOf } from "../live-tasks.js";
import { type StagedService, stagedServices } from "../stage.js";
import { servingService } from "./may-have-served.js";

/** A service that has stopped waits this long for others, which may still be fetching their images. */
const OTHERS_MS = 10 * SECOND_MS;
/** Services may be down while a node takes the snapshot, and again while it reports the copies. */
const NODE_LIMIT_MS = 20 * SECOND_MS;
/** Nodes need a moment to connect to a new leader. */
const RETRY_MS = SECOND_MS;

export function snapshotTime(
  plan: DeploymentPlan,
  step: ServiceStep,
): Pick<StagedService, "snapshot"> {
  if (plan.SnapshotVolumes === undefined || !createsTasks(step)) return {};
  const isMoved =
    plan.VolumeMoves?.some(({ Services }) => Services.includes(step.Plan.Name)) === true;
  return { snapshot: step.Interruption === undefined || isMoved ? "before-write" : "before-start" };
}

export function isSnapshotDue({ plan, state }: StageInput): boolean {
  return (
    state.snapshot !== "over" &&
    stagedServices(plan.stages).some(({ snapshot }) => snapshot !== undefined)
  );
}

/**
 * @param next the services whose turn has come
 * @returns undefined while the rollout only waits for its tasks
 */
export function planAroundSnapshot(
  input: StageInput,
  next: readonly StagedService[],
  deploy: (input: StageInput, service: StagedService) => DeploymentStep,
): DeploymentStep | undefined {
  const { seen, state, view } = input;
  const { held = [] } = state;
  if (state.snapshot === "taking") return finish(input);
  for (const service of next.filter(({ snapshot }) => snapshot !== "before-write")) {
    const step = deploy(input, service);
    if (step.kind === "change" && step.action?.kind === "deploy-service") {
      if (service.snapshot === undefined) return step;
      return { ...step, state: { ...step.state, held: [...held, service.name] } };
    }
    // A service that may be down already does not wait for the job or the move of another.
    if (held.length === 0) return step;
  }
  if (held.length === 0) return next.length > 0 ? begin(input) : undefined;
  // An update that has failed before it stopped a task needs no snapshot.
  const updating = held.filter((name) => seen.states.get(name)?.kind === "deployed");
  if (updating.length < held.length) return { kind: "change", state: { held: updating } };
  const stopped = held.filter((name) => hasStopped(view, name));
  if (stopped.length === 0) return undefined;
  if (stopped.length === held.length) return begin(input);
  return waitAtMost(input, "until the old tasks have stopped", OTHERS_MS) ?? begin(input);
}

/** A task on a lost host is reported as stopped only when that host returns, so it does not count. */
function hasStopped(view: StoreView, name: string): boolean {
  const service = view.serviceByName(name);
  const tasks = service === undefined ? [] : liveTasksOf(view, service.id);
  return tasks.filter(isPlaced).every(({ desired }) => desired === "ready");
}

/** The copies are in the records before they exist, together with what the stack was doing. */
function begin(input: StageInput): DeploymentStep {
  const { atMs, operation, view } = input;
  const { ID: operationId, Subject: stack } = operation;
  const lease = findRecord(view, "deployment", stack)?.facts;
  assert(lease !== undefined, "the planner has checked the lease");
  const originals = pooledVolumes(view, stack).flatMap((volume) =>
    volume.copies.filter(({ role }) => role === "current").map((copy) => ({ volume, copy })),
  );
  const [obstacle] = originals
    .map((original) => obstacleOf(view, original))
    .filter((text) => text !== undefined);
  if (obstacle !== undefined || originals.length === 0)
    return giveUp([], obstacle ?? "no volume is in a pool any more");
  const servedBy = servingService(view, stack, lease.release);
  const snapshot = {
    stack,
    digest: lease.digest,
    originals: originals.map(({ copy }) => copy.id),
    sequence: view.sequence,
    ...(servedBy !== undefined && { servedBy }),
  };
  const origin = {
    kind: "release",
    atMs,
    from: String(lease.release.Number),
    operationId,
  } as const;
  // A revert takes the copies that have the same time, so no other copy may have it.
  const earlierMs = originals
    .flatMap(({ volume }) => volume.copies)
    .map((copy) => copy.replacedAtMs ?? 0);
  const replacedAtMs = Math.max(atMs, ...earlierMs.map((ms) => ms + 1));
  const volumes = originals.map(({ copy: { hostname, lineage, nodeId }, volume }): Volume => {
    const id = input.newId();
    const name = keptName(volume.name, id);
    const copy: VolumeCopy = {
      id,
      name,
      nodeId,
      hostname,
      role: "scratch",
      origin,
      lineage,
      replacedAtMs,
      snapshot,
    };
    return { ...volume, copies: [...volume.copies, copy] };
  });
  return {
    kind: "change",
    name: "begin snapshot",
    data: { volumes },
    state: { snapshot: "taking" },
  };
}

function obstacleOf(view: StoreView, { copy, volume }: VolumeWithCopy): string | undefined {
  const node = liveNodeOf(view, copy);
  if (node === undefined)
    return `node ${copy.hostname} is down, or no longer has the volume ${volume.key}`;
  return node.description?.Pool?.Room === "full"
    ? `the pool of ${copy.hostname} is full`
    : undefined;
}

function finish(input: StageInput): DeploymentStep {
  const { operation, view } = input;
  const taken = allVolumes(view).flatMap((volume) =>
    volume.copies
      .filter((copy) => isBeingTaken(copy, operation.ID))
      .map((copy) => ({ volume, copy })),
  );
  for (const nodeId of new Set(taken.map(({ copy }) => copy.nodeId))) {
    const outcome = takeOnNode(
      input,
      taken.filter(({ copy }) => copy.nodeId === nodeId),
    );
    if (typeof outcome === "string") return giveUp(taken, outcome);
    if (outcome !== undefined) return outcome;
  }
  const isReported = ({ copy }: VolumeWithCopy): boolean => liveNodeOf(view, copy) !== undefined;
  if (!taken.every(isReported))
    return (
      waitAtMost(input, "until the snapshot is reported", NODE_LIMIT_MS) ??
      giveUp(taken, "its node has not reported it")
    );
  return {
    kind: "change",
    data: { volumes: taken.map((one) => withCopy(one, { ...one.copy, role: "kept" })) },
    state: { snapshot: "over", held: [] },
    log: [{ Text: `Took a snapshot of ${taken.map(({ volume }) => volume.key).join(", ")}` }],
  };
}

/** @returns the next step, why the node has failed, or undefined once it has the copies */
function takeOnNode(
  input: StageInput,
  taken: readonly VolumeWithCopy[],
): DeploymentStep | string | undefined {
  const { nowMs, present, results, view } = input;
  const [first] = taken;
  const node = first && nodeOfCopy(view, first.copy);
  if (first === undefined || node === undefined) return "its node was removed";
  const name = `snapshot ${node.id}`;
  const result = results.get(name);
  if (result !== undefined && result.error?.isUnavailable !== true) return result.error?.message;
  const sinceMs = result?.startedMs ?? (present?.name === name ? present.sinceMs : nowMs);
  const leftMs = sinceMs + NODE_LIMIT_MS - nowMs;
  if (leftMs <= 0) return `node ${first.copy.hostname} has not answered in time`;
  const pauseMs = result === undefined ? 0 : result.endedMs + RETRY_MS - nowMs;
  if (pauseMs > 0) return { kind: "wait", name: "pause", wakeInMs: pauseMs };
  const copies = taken.map(({ copy, volume }) => {
    // The node refuses the order if another copy has become current.
    const id = volume.copies.find((other) => copy.snapshot?.originals.includes(other.id))?.id ?? "";
    return {
      key: volume.key,
      from: { name: volume.name, id },
      to: { name: copy.name, id: copy.id },
    };
  });
  const effect = {
    kind: "snapshot",
    nodeId: node.id,
    order: { kind: "snapshot", copies },
  } as const;
  return { kind: "effect", name, effect, wakeInMs: leftMs };
}

function giveUp(taken: readonly VolumeWithCopy[], reason: string): DeploymentStep {
  return {
    kind: "change",
    data: { volumes: taken.map((one) => withCopy(one, asDiscarded(one.copy))) },
    state: { snapshot: "over", held: [] },
    log: [
      warning(
        `no snapshot precedes this release, so no rollback can restore the present data: ${reason}`,
      ),
    ],
  };
}

function withCopy({ volume }: VolumeWithCopy, changed: VolumeCopy): Volume {
  return {
    ...volume,
    copies: volume.copies.map((copy) => (copy.id === changed.id ? changed : copy)),
  };
}
