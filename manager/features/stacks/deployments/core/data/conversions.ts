/**
 * A volume that gets a standby is first moved into its node's pool. The leader begins that by itself, but under
 * a deployment only in the stage that waits for it. By then no new task can be blamed for the stop.
 */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { STANDBY_FORMAT } from "../../../../../../shared/model/standby/replication.js";
import { standbyPolicyOf } from "../../../../../../shared/model/standby/standby-policy.js";
import { localVolumes } from "../../../../../../shared/model/volumes/local-volumes.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { firstStep } from "../../../../../leader/operations/core/step.js";
import { blockingOperationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isPooled } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { volumesOfSlot } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import { nounOf } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { isReadableByManagers } from "../../../../../store/core/manager-formats.js";
import { servicesOf } from "../../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf } from "../../../../volumes/operations/core/copies.js";
import {
  conversionRefusal,
  failedConversions,
} from "../../../../volumes/operations/core/standbys/convert.js";
import { groupOf } from "../../../../volumes/records/core/volume-group.js";
import {
  type DeploymentStep,
  failAndKeep,
  nextStage,
  serviceRows,
  type StageInput,
  waitAtMost,
  waitForOperation,
  warning,
} from "../deployment-step.js";
import type { Stage } from "../stage.js";

/** The leader begins a conversion within this time once nothing is in its way. */
const BEGINS_WITHIN_MS = 30 * SECOND_MS;

interface StandbyMount {
  /** The name of the volume as its service mounts it. */
  readonly source: string;
  readonly volume: Volume;
}

export function conversionStages(view: StoreView, specs: readonly ServiceSpec[]): Stage[] {
  const asking = specs.filter((spec) => standbySources(spec).length > 0);
  if (asking.length === 0 || !isReadableByManagers(view, STANDBY_FORMAT)) return [];
  const added = asking.flatMap((spec) => {
    const labels = view.serviceByName(serviceName(spec))?.frame.Labels;
    return standbySources(spec).filter((source) => standbyPolicyOf(labels, source) === undefined);
  });
  return [{ kind: "await-conversions", added }];
}

/** @param added the sources that get their standby with this deployment */
export function planConversions(input: StageInput, added: readonly string[]): DeploymentStep {
  const { operation, state, view } = input;
  const mounts = standbyMounts(view, operation.Subject);
  const pending = mounts.filter(({ volume }) => isConvertible(view, volume));
  if (state.awaitsConversions !== true)
    return pending.length > 0
      ? { kind: "change", state: { awaitsConversions: true } }
      : nextStage(input);
  const waiting =
    firstStep(mounts, ({ volume }) => untilEnded(input, volume)) ??
    firstStep(pending, (mount) =>
      added.includes(mount.source) ? untilBackedUp(input, mount.volume) : undefined,
    ) ??
    untilBegun(input, pending);
  if (waiting !== undefined) return waiting;
  const problems = new Set<string>();
  let isAsked = false;
  for (const { source, volume } of mounts) {
    const problem = describeProblem(input, volume);
    if (problem === undefined) continue;
    problems.add(problem);
    isAsked ||= added.includes(source);
  }
  // A conversion that an earlier deployment has asked for is an open problem, and must not fail all later releases.
  if (isAsked) return failAndKeep([...problems].join("\n"), "the release is not the cause");
  const converted = new Set(
    mounts.filter(({ volume }) => wasConverted(input, volume)).map(({ volume }) => volume.key),
  );
  const rows = [...converted].map((Name) => ({ Name, Text: "converted for its standby" }));
  return nextStage(input, {
    rows: [...serviceRows(operation), ...rows],
    log: [...problems].map(warning),
    state: { awaitsConversions: false },
  });
}

function wasConverted({ operation }: StageInput, { backups }: Volume): boolean {
  return backups.history.some(
    ({ by, endedAtMs, result }) =>
      by === "standby" && result === "completed" && endedAtMs >= Date.parse(operation.StartedAt),
  );
}

function untilEnded(input: StageInput, { key }: Volume): DeploymentStep | undefined {
  const running = blockingOperationOf(input.view, key);
  if (running?.by !== "standby") return undefined;
  return waitForOperation(input, `converting ${key} for its standby`, running);
}

/** A backup may begin by its schedule at any time, and the conversion follows it. */
function untilBackedUp(input: StageInput, { key }: Volume): DeploymentStep | undefined {
  return firstStep(groupOf(input.view, key), (member) => {
    const running = blockingOperationOf(input.view, member.key);
    if (running?.operation !== "backup" && running?.operation !== "verify") return undefined;
    const what = `the ${nounOf(running)} of ${member.key}`;
    return waitForOperation(input, what, running);
  });
}

/** After a failure, the next attempt is minutes away. */
function untilBegun(
  input: StageInput,
  pending: readonly StandbyMount[],
): DeploymentStep | undefined {
  const due = pending.find(({ volume }) => failedConversions(volume).length === 0);
  return (
    due && waitAtMost(input, `until the conversion of ${due.volume.key} begins`, BEGINS_WITHIN_MS)
  );
}

function describeProblem({ operation, view }: StageInput, volume: Volume): string | undefined {
  const { key } = volume;
  const [failure] = failedConversions(volume);
  const isPending = isConvertible(view, volume);
  if (failure !== undefined && (isPending || failure.endedAtMs >= Date.parse(operation.StartedAt)))
    return `the conversion of volume ${key} for its standby has failed: ${failure.message}`;
  const home = homeOf(view, volume);
  if (!isPending || home === undefined) return undefined;
  const reason = conversionRefusal(view, groupOf(view, key), home) ?? "see `skep volume ls`";
  return `volume ${key} has no standby, because its conversion has not begun: ${reason}`;
}

function standbySources({ Labels, TaskTemplate = {} }: ServiceSpec): string[] {
  return localVolumes(TaskTemplate).filter(
    (source) => standbyPolicyOf(Labels, source) !== undefined,
  );
}

/** It reads the labels, because the records follow them only a moment later. */
function standbyMounts(view: StoreView, stack: string): StandbyMount[] {
  const mounts: StandbyMount[] = [];
  for (const service of servicesOf(view, stack)) {
    const { frame, id, revision } = service;
    const TaskTemplate = view.revision(id, revision)?.template ?? {};
    for (const source of standbySources({ ...frame, TaskTemplate })) {
      const slots = new Set(view.tasksOfService(id).map(({ slot }) => slot));
      const volumes = [...slots].flatMap((slot) =>
        volumesOfSlot(view, service, slot, revision, [source]),
      );
      mounts.push(...volumes.map((volume) => ({ source, volume })));
    }
  }
  return mounts;
}

/** The plan has warned of a node that cannot have a pool. */
function isConvertible(view: StoreView, volume: Volume): boolean {
  const copy = currentCopy(volume);
  const pool = homeOf(view, volume)?.description?.Pool;
  return (
    copy !== undefined &&
    pool !== undefined &&
    pool.Unavailable === undefined &&
    !isPooled(view, copy)
  );
}
