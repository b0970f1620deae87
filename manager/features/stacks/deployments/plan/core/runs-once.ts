/** The part of a deployment in telling a service that runs once from a server. The orchestrator does the rest. */
import type { WantedService } from "../../../../../../shared/docker-api/deployment.js";
import { type Service, serviceName } from "../../../../../../shared/model/service.js";
import {
  couldRunOnce,
  countFinishedSlots,
} from "../../../../../orchestration/orchestrator/core/runs-once.js";
import { isReadableByManagers } from "../../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../../store/core/view.js";

/** An earlier leader would ignore the record, and restart the tasks. */
const RUNS_ONCE_FORMAT = 11;

/** Whether the file leaves it open if the service is a server. */
export function isLeftOpen({ MayRunOnce, Spec }: WantedService): boolean {
  return MayRunOnce === true && couldRunOnce(Spec, Spec.TaskTemplate ?? {});
}

/**
 * Whether the service gets the record by which it may run once. A service that was restarted until now stays a
 * server, so that a broken version which exits with 0 fails its deployment.
 *
 * @param before the service before the deployment has written it
 */
export function getsRecord(view: StoreView, before: Service | undefined): boolean {
  if (!isReadableByManagers(view, RUNS_ONCE_FORMAT)) return false;
  if (before === undefined) return true;
  const { RestartPolicy } = view.revision(before.id, before.revision)?.template ?? {};
  return (RestartPolicy?.Condition ?? "any") !== "any";
}

/** Whether a service that has run once is now declared a server. Its spec may be the same, so its tasks must be forced. */
export function becomesServer(view: StoreView, wanted: WantedService): boolean {
  const present = view.serviceByName(serviceName(wanted.Spec));
  const { Condition = "any" } = wanted.Spec.TaskTemplate?.RestartPolicy ?? {};
  if (present === undefined || Condition !== "any" || isLeftOpen(wanted)) return false;
  return countFinishedSlots(view, present.id) > 0;
}
