/** Refuses the rollback of a service to volumes that lack later writes. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import {
  type PreviousService,
  type Service,
  serviceName,
} from "../../../../shared/model/service.js";
import type { StoreView } from "../../../store/core/view.js";
import { outdatedVolumesOfService } from "../../../volumes/core/outdated-volumes.js";

/** @throws FailedPreconditionError */
export function checkVolumesAreCurrent(
  view: StoreView,
  service: Service,
  target: PreviousService,
  atMs: number,
): void {
  const outdated = outdatedVolumesOfService(view, service, target, atMs);
  if (outdated.length === 0) return;
  const name = serviceName(service.frame);
  // Only the rollback without a revision also restores the rest of the previous spec.
  const to = target === service.previous ? "" : ` --to ${target.revision}`;
  const lines = [
    `service ${name} has moved its data since revision ${target.revision}, so the rollback has changed nothing:`,
    ...outdated.map((sentence) => `  ${sentence}`),
    "To keep the present data, update the service to the earlier image and settings, and leave its mounts as they are.",
    `To return to the earlier data, run \`skep service rollback --allow-outdated-volumes${to} ${name}\`. No volume is removed.`,
  ];
  throw new FailedPreconditionError(lines.join("\n"));
}
