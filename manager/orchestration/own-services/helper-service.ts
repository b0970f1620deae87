/**
 * Creates and removes helper services. A helper service has one task, in which the leader runs commands.
 * docs/design/helpers.md says when work gets a helper container instead.
 */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Transaction } from "../../store/store-access.js";
import { planOwnServiceCreation } from "./own-service.js";

/** The task is never restarted, because a new container would lack what the commands have left in the first. */
export function createHelperService(tx: Transaction, id: ServiceId, spec: ServiceSpec): void {
  const TaskTemplate = { ...spec.TaskTemplate, RestartPolicy: { Condition: "none" as const } };
  tx.apply(planOwnServiceCreation(id, { ...spec, TaskTemplate }, tx.atMs));
}

/** A user may have removed the service already. */
export function removeHelperService(tx: Transaction, id: ServiceId): void {
  if (tx.view.service(id) !== undefined) tx.apply({ kind: "remove-service", serviceId: id });
}
