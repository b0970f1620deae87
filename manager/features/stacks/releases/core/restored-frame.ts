/** Decides the number of replicas that a rollback gives a service. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { isAutoscaled, withKeptScale } from "../../../../../shared/settings/core/replica-range.js";
import type { StoreView } from "../../../../store/core/view.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";

/** @param frame the service as the release has it */
export function restoredFrame(view: StoreView, target: Release, frame: ServiceFrame): ServiceFrame {
  const present = view.serviceByName(serviceName(frame))?.frame;
  const { Replicated } = present?.Mode ?? {};
  // A release without autoscaling returns to its own number. It may be unfit for more replicas, such as with a volume.
  if (present !== undefined && isAutoscaled(present) && !isAutoscaled(frame)) return frame;
  const keepsScale =
    Replicated && frame.Mode?.Replicated && !isScaledByFile(view, target, serviceName(frame));
  return withKeptScale({ ...frame, ...(keepsScale && { Mode: { Replicated } }) }, present);
}

/** As in a deployment, a service that a user has scaled keeps its size unless a file sets it. */
function isScaledByFile(view: StoreView, target: Release, name: string): boolean {
  const setsReplicas = ({ Source }: Release): boolean =>
    (Source?.Services ?? []).some(({ Name, Replicas }) => Name === name && Replicas !== undefined);
  return releasesOf(view, target.Stack)
    .filter((release) => release.Number >= target.Number)
    .some(setsReplicas);
}
