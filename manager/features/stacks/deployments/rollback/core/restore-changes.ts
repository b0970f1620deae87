/** Builds the changes that return one object to a release. An object that is already as it was then gets none. */
import type { Release, ReleasedFile } from "../../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { comparableSpec } from "../../../../../../shared/model/comparable-spec.js";
import type { ServiceId } from "../../../../../../shared/model/ids.js";
import { isKnownAs } from "../../../../../../shared/model/secret.js";
import { isUpdatePaused, serviceName } from "../../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../../../../shared/model/stack.js";
import { CONFIG, type FileKind, SECRET } from "../../../../../api/lookup/core/file-kind.js";
import { planFormerVersion, usersOf } from "../../../../../api/secrets/core/rotation.js";
import { checkPrimaryAliases } from "../../../../../api/services/core/checks/check-primary.js";
import {
  planServiceCreate,
  planServiceUpdate,
} from "../../../../../api/services/core/service-changes.js";
import { isServing } from "../../../../../networks/state/core/service-endpoints.js";
import { planServiceCredential } from "../../../../../orchestration/orchestrator/core/updater/service-credential.js";
import type { Change } from "../../../../../store/core/change.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { templateDigest } from "../../../releases/core/stack-content.js";
import { restoredSpec } from "./restored-spec.js";

export function kindOf({ Kind }: Pick<ReleasedFile, "Kind">): FileKind {
  return Kind === "secret" ? SECRET : CONFIG;
}

/** @throws FailedPreconditionError */
export function restoreFile(
  view: StoreView,
  target: Release,
  released: ReleasedFile,
): readonly Change[] {
  const kind = kindOf(released);
  const file = kind.all(view).find(({ id }) => id === released.ID);
  if (file === undefined || !isKnownAs(file, released.Name))
    throw new FailedPreconditionError("its version of that release was removed");
  const current = kind.byName(view, released.Name);
  if (!released.IsCurrent || current?.id === file.id) return [];
  if (current !== undefined) checkOfStack(current.spec.Labels, target);
  const { Name: ownName = "" } = file.spec;
  for (const { frame } of usersOf(kind, view, ownName, []).services)
    if (frame.Labels?.[STACK_LABEL] !== target.Stack)
      throw new FailedPreconditionError(
        `service ${serviceName(frame)} uses that version as ${ownName}`,
      );
  return planFormerVersion(kind, view, file);
}

interface ServiceRestore {
  readonly spec: ServiceSpec;
  readonly forceUpdate: number | undefined;
  /** The id that the service gets if it no longer exists. */
  readonly newId: ServiceId;
  readonly atMs: number;
  readonly by?: string | undefined;
}

/**
 * Builds an update that follows the service's update settings. It starts no canaries, and ends a hold at canaries.
 * @throws ClusterError
 */
export function restoreService(
  view: StoreView,
  target: Release,
  { forceUpdate, newId, spec, ...authorship }: ServiceRestore,
): readonly Change[] {
  const restored = restoredSpec(view, target, spec);
  const { frame } = restored;
  const present = view.serviceByName(serviceName(frame));
  if (present !== undefined) checkOfStack(present.frame.Labels, target);
  checkPrimaryAliases(view, present?.id ?? newId, restored);
  if (present === undefined) return [planServiceCreate(view, newId, restored, authorship)];
  // The tasks that a failed update has left are kept only if the template is exactly theirs.
  const digest = templateDigest(restored.template);
  const alike = view
    .revisions(present.id)
    .filter((revision) => templateDigest(revision.template) === digest);
  const serving = new Set(
    view
      .tasksOfService(present.id)
      .filter(isServing)
      .map(({ revision }) => revision),
  );
  const same = alike.findLast(({ number }) => serving.has(number)) ?? alike.at(-1);
  const template = {
    ...(same ?? restored).template,
    ...(forceUpdate !== undefined && { ForceUpdate: forceUpdate }),
  };
  const change = planServiceUpdate(
    view,
    present,
    { frame, template },
    { ...authorship, expectedVersion: present.version },
  );
  const { newRevision } = change;
  const isSameFrame =
    canonicalText(comparableSpec(frame)) === canonicalText(comparableSpec(present.frame));
  // The same spec continues a paused update, and the service's own rollback, as an update that can succeed.
  const hasFailed = isUpdatePaused(present.update) || present.update?.state === "rollback_started";
  if (newRevision === undefined && isSameFrame && !hasFailed) return [];
  const returnsToEarlierRevision =
    newRevision !== undefined && same !== undefined && same.number !== present.revision;
  return [
    returnsToEarlierRevision
      ? { ...change, newRevision: { ...newRevision, rollbackOf: same.number } }
      : change,
    ...planServiceCredential(view, present.id, "current"),
  ];
}

function checkOfStack(labels: ServiceSpec["Labels"], { Stack }: Release): void {
  if (labels?.[STACK_LABEL] !== Stack)
    throw new FailedPreconditionError("it exists, and is not of this stack");
}
