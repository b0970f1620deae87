/**
 * The stage of a rollback that returns the stack's volumes to a snapshot. It stops the services of the newer version, and
 * reverts the volumes, which keeps their present content. The rollout then starts the former version in its order.
 */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import type { Release, RollbackPlan } from "../../../../../../shared/docker-api/release.js";
import { ClusterError } from "../../../../../../shared/errors/cluster-error.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { LocalRevert } from "../../../../../../shared/records/volume-operation.js";
import { fail, firstStep } from "../../../../../leader/operations/core/step.js";
import { revertCommand } from "../../../../../scheduling/volumes/core/lookup/advice.js";
import { isCommitted } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { findRecord } from "../../../../../store/records/core/read-records.js";
import { releasesOf } from "../../../../../store/records/core/read-releases.js";
import { findCopy, volumeOf } from "../../../../volumes/operations/core/copies.js";
import { initialFields, membersOf } from "../../../../volumes/operations/core/request.js";
import { endedOperations } from "../../../../volumes/records/core/ended-operations.js";
import { oneOfEachGroup } from "../../../../volumes/records/core/volume-group.js";
import { pooledVolumes, snapshotFor } from "../../plan/core/snapshots.js";
import {
  type DeploymentStep,
  nextStage,
  type StageInput,
  waitAtMost,
  waitForOperation,
  warning,
} from "../deployment-step.js";
import { imageChecks } from "../image-check.js";
import { liveTasksOf, untilMigrated, untilStopped } from "../live-tasks.js";
import { type RestoreStage, type Stage, stagedServices } from "../stage.js";
import { frontServices, reasonToKeepData, sourcesBeside } from "./may-have-served.js";
import { untilFree } from "./move-volumes.js";

type SnapshotCopies = RestoreStage["copies"];

/** The stopped services wait this long for the others, such as their database, to start on the restored data. */
const RESTART_MS = MINUTE_MS;

/** @param undone the number of the failed release, if the rollback is its undo */
export function restoreStages(
  view: StoreView,
  plan: RollbackPlan,
  undone: number | undefined,
): Stage[] {
  const { Jobs, Migrations = [], Remove, Services, Snapshot, Target } = plan;
  const release = undone ?? (Snapshot?.IsRestored === true ? Snapshot.Release : undefined);
  if (release === undefined || pooledVolumes(view, Target.Stack).length === 0) return [];
  const copies = Snapshot?.Release === release ? (snapshotFor(view, Target)?.copies ?? []) : [];
  const changed = Services.filter(({ Do }) => Do === "update" || Do === "replace").map(
    ({ Name }) => Name,
  );
  const stage: RestoreStage = {
    kind: "restore-data",
    release,
    copies: copies.map(({ copy, volume }) => ({ key: volume.key, id: copy.id })),
    isUndo: undone !== undefined,
    services: [...changed, ...Remove.map(({ Name }) => Name)],
    migrations: Migrations.filter((name) => Jobs.includes(name)),
  };
  // An undo stops no task that serves.
  const checks = stage.isUndo
    ? []
    : changed.flatMap((name) => imageChecks(name, nodesOf(view, name)));
  return [...checks, stage];
}

function nodesOf(view: StoreView, name: string): string[] {
  const tasks = liveTasksOf(view, view.serviceByName(name)?.id ?? "");
  return [...new Set(tasks.map(({ nodeId }) => nodeId))].filter((id) => id !== undefined);
}

export function planRestore(input: StageInput, stage: RestoreStage): DeploymentStep {
  try {
    if (input.state.reverts === undefined)
      return prepare(input, stage) ?? planReverts(input, stage);
    return planReverts(input, stage);
  } catch (error) {
    // Neither an undo nor the services that were stopped may end here.
    if (!(error instanceof ClusterError) || (!stage.isUndo && input.state.stopped === undefined))
      throw error;
    return giveUp(input, stage, error.message);
  }
}

/** The judgement is repeated after the stop, because a task may have become ready just before it. */
function prepare(input: StageInput, stage: RestoreStage): DeploymentStep | undefined {
  const { state, view } = input;
  if (stage.copies.length === 0)
    return note(
      input,
      `The data stays as it is: the nodes of the volumes have no snapshot from before release ${stage.release}.`,
    );
  const reason = stage.isUndo ? judge(input, stage) : undefined;
  if (reason !== undefined) {
    const Data = `The data stays as it is, and has not returned to the snapshot before release ${stage.release}, because ${reason}.`;
    return nextStage(input, { data: { release: { Data, OffersSnapshot: true } } });
  }
  if (state.stopped === undefined) {
    const waiting =
      firstStep([...stage.services, ...stage.migrations], (name) => untilMigrated(input, name)) ??
      untilFree(
        input,
        stage.copies.map(({ key }) => key),
      );
    const names = servicesToStop(input, stage);
    return (
      waiting ?? {
        kind: "change",
        name: "stop",
        action: { kind: "stop-services", names },
        state: { stopped: names },
      }
    );
  }
  // A migration that stayed would count as done, and the next deployment would not run it on the restored data.
  const migration = stage.migrations
    .map((name) => view.serviceByName(name))
    .find((job) => job !== undefined);
  const ending = state.stopped.flatMap((name) =>
    liveTasksOf(view, view.serviceByName(name)?.id ?? ""),
  );
  const waiting = untilStopped(input, ending, "the tasks of the newer version");
  if (waiting !== undefined || migration === undefined) return waiting;
  const name = serviceName(migration.frame);
  return {
    kind: "change",
    name: `remove ${name}`,
    action: { kind: "remove-service", id: migration.id, name },
  };
}

function judge(input: StageInput, { release: number }: RestoreStage): string | undefined {
  const { operation, view } = input;
  const { Keeps = [], RollbackOf } =
    findRecord(view, "deployment", operation.Subject)?.facts.release ?? {};
  const target = releaseOf(input, RollbackOf);
  const snapshot = snapshotFor(view, target);
  if (snapshot?.release !== number) fail("the snapshot is no longer within reach");
  if (Keeps.length > 0) return "not all services return to their former version";
  return reasonToKeepData(view, snapshot, releaseOf(input, number));
}

function releaseOf({ operation, view }: StageInput, number: number | undefined): Release {
  return (
    releasesOf(view, operation.Subject).find((release) => release.Number === number) ??
    fail("its release is no longer stored")
  );
}

/** An undo also stops the unchanged services that could begin to serve before the volumes are reverted. */
function servicesToStop(input: StageInput, stage: RestoreStage): string[] {
  const { operation, plan, view } = input;
  const restored = stagedServices(plan.stages).map(({ name }) => name);
  const fronts = stage.isUndo
    ? frontServices(view, operation.Subject, releaseOf(input, stage.release))
    : [];
  const names = fronts
    .map(({ frame }) => serviceName(frame))
    .filter((name) => restored.includes(name));
  return [...new Set([...stage.services, ...names])].filter((name) => {
    const service = view.serviceByName(name);
    return (
      service !== undefined &&
      view.tasksOfService(service.id).some(({ desired }) => shouldRun(desired))
    );
  });
}

/** One revert replaces all volumes of a node in one commit. */
function planReverts(input: StageInput, stage: RestoreStage): DeploymentStep {
  const { state, view } = input;
  const { reverts = [] } = state;
  const running = findRecord(view, "volume-operation", reverts.at(-1)?.id ?? "")?.facts;
  if (running !== undefined && !isCommitted(running))
    return waitForOperation(input, "restoring the snapshot", running);
  const pending = pendingCopies(view, stage.copies);
  const [first] = pending;
  if (first === undefined) {
    const waiting =
      running && waitAtMost(input, "until the services run on the restored data", RESTART_MS);
    return waiting ?? finish(input, stage);
  }
  const tried = reverts.find(({ key }) => key === first.key);
  if (tried !== undefined)
    fail(
      endedOperations(view).find(({ id }) => id === tried.id)?.message ??
        "the result of the revert is not known",
    );
  const { nodeId } =
    findCopy(view, first.key, first.id) ?? fail(`the snapshot of ${first.key} was removed`);
  const named = pending
    .filter(({ id, key }) => findCopy(view, key, id)?.nodeId === nodeId)
    .map(({ key }) => key);
  const volumes = [
    ...new Set(named.flatMap((key) => membersOf(view, { operation: "revert", volumes: [key] }))),
  ];
  const revert: LocalRevert = {
    operation: "revert",
    by: "user",
    named,
    volumes,
    copy: first.id,
    nodeId,
    ...initialFields(input),
  };
  return (
    untilFree(input, volumes) ?? {
      kind: "change",
      name: `revert ${first.key}`,
      data: { begun: revert },
      state: { reverts: [...reverts, { id: revert.id, key: first.key }] },
      log: [{ Text: `Restoring the snapshot of ${named.join(", ")}` }],
    }
  );
}

function finish(input: StageInput, { copies, isUndo, release }: RestoreStage): DeploymentStep {
  const keys = copies.map(({ key }) => key);
  const volumes = keys.map((key) => volumeOf(input.view, key));
  const lacking = sourcesBeside(input.view, input.operation.Subject, volumes).join(", ");
  const limit = lacking === "" ? "" : ` It lacks ${lacking}, where nothing was taken back.`;
  const cause = isUndo ? ", because nothing has served since" : "";
  const Data = `The data of ${keys.join(", ")} has returned to the snapshot before release ${release}${cause}.${limit} The newer data is kept: see \`skep volume ls\`.`;
  return nextStage(input, { data: { release: { Data, HasRestoredData: true, Migrations: [] } } });
}

/** The rollback goes on. It fails in the end if a user has asked for the data, or if only a part of it has returned. */
function giveUp(
  input: StageInput,
  { copies, isUndo, release }: RestoreStage,
  cause: string,
): DeploymentStep {
  const pending = pendingCopies(input.view, copies);
  const restored = copies.filter((copy) => !pending.includes(copy)).map(({ key }) => key);
  const result =
    restored.length === 0
      ? "The data stays as it is."
      : `Only ${restored.join(", ")} has returned to it. ${adviseRest(input.view, pending)}`;
  const problem = `the snapshot before release ${release} could not be restored: ${cause}`;
  const Data = `The snapshot before release ${release} could not be restored: ${cause}. ${result}`;
  const offersSnapshot = !isUndo && restored.length === 0;
  return nextStage(input, {
    data: { release: { Data, ...(offersSnapshot && { OffersSnapshot: true }) } },
    state: isUndo && restored.length === 0 ? {} : { lateFailure: Data },
    log: [warning(problem)],
  });
}

function pendingCopies(view: StoreView, copies: SnapshotCopies): SnapshotCopies {
  return copies.filter(({ id, key }) => currentCopy(volumeOf(view, key))?.id !== id);
}

/** A rollback restores only a whole snapshot. */
function adviseRest(view: StoreView, pending: SnapshotCopies): string {
  const keys = pending.map(({ key }) => key);
  const named = oneOfEachGroup(view, keys);
  const commands: string[] = [];
  for (const { id, key } of pending) {
    const copy = findCopy(view, key, id);
    if (copy === undefined) return `The snapshot of ${key} was removed, so restore a backup.`;
    if (named.includes(key)) commands.push(revertCommand(view, volumeOf(view, key), copy));
  }
  return `To restore the rest, run ${commands.join(" and ")}.`;
}

function note(input: StageInput, Data: string): DeploymentStep {
  return nextStage(input, { data: { release: { Data } } });
}
