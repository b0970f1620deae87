/** Begins a change of the routers' images as an operation, and connects its planner to the keeper. */
import { OPERATIONS_FORMAT, type OperationUser } from "../../../../shared/docker-api/operation.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import type { LeaderLoop, LoopContext } from "../../../leader/loops/loop.js";
import {
  changedOperations,
  runningOperations,
} from "../../../leader/operations/core/read-operations.js";
import { OperationKeeper } from "../../../leader/operations/operation-keeper.js";
import type { CheckWrites, OperationKind } from "../../../leader/operations/operation-kind.js";
import {
  beginOperation,
  endOperation,
  finishStep,
} from "../../../leader/operations/operation-records.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import {
  type ImageSetting,
  type ImageWrites,
  nextImageStep,
  readImageSetting,
} from "./core/plan-image-change.js";

export const IMAGE_CHANGE_KIND = "router-update";

export function imageSettings(view: StoreView): ImageSetting[] {
  return [readImageSetting(view, "image"), readImageSetting(view, "floatingImage")];
}

/**
 * Begins nothing if no service gets another image, or if a manager is too old for operations.
 * @param before the settings before this transaction changed them
 */
export function beginImageChange(
  tx: Transaction,
  origin: { readonly id: string; readonly by: OperationUser },
  before: readonly ImageSetting[],
): void {
  const { view } = tx;
  const changed = before.filter(
    ({ image, service, setting }) =>
      service !== undefined && readImageSetting(view, setting).image !== image,
  );
  if (changed.length === 0 || !isReadableByManagers(view, OPERATIONS_FORMAT)) return;
  const [running] = runningOperations(view, IMAGE_CHANGE_KIND);
  const changes = new Map(running?.imageChanges?.map((change) => [change.setting, change]));
  for (const { image, label, setting } of changed) {
    // The image of an unfinished change may fail too, so a failure returns to the image before it.
    const former = changes.get(setting)?.former ?? { image, label };
    changes.set(setting, { setting, former, label: readImageSetting(view, setting).label });
  }
  beginOperation(tx, {
    ...origin,
    kind: IMAGE_CHANGE_KIND,
    subject: ROUTER_SERVICE,
    imageChanges: [...changes.values()],
  });
  if (running === undefined) return;
  const message = "A later update of the routers has replaced this update.";
  endOperation(tx, running.operation.ID, { state: "cancelled", message, nextId: origin.id });
}

export function imageChangeKeeper(
  options: LoopContext & { readonly checkWrites: CheckWrites },
): LeaderLoop {
  const kind: OperationKind<ImageWrites> = {
    name: "router updates",
    allSubjects: (view) =>
      runningOperations(view, IMAGE_CHANGE_KIND).map(({ operation }) => operation.ID),
    affectedSubjects: (_view, event) => changedOperations(event, IMAGE_CHANGE_KIND),
    followsEveryCommit: () => true,
    plan: nextImageStep,
    write(tx, step, id) {
      const spec = tx.view.cluster()?.spec;
      if (spec !== undefined && step.restored !== undefined)
        tx.apply({
          kind: "update-cluster",
          spec: { ...spec, Labels: { ...spec.Labels, ...step.restored } },
        });
      finishStep(tx, id, step, options.checkWrites);
    },
  };
  return new OperationKeeper(kind, options);
}
