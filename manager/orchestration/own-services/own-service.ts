/** Plans the changes of the services that Skep runs for itself. The checks of the API do not apply to their specs. */
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { compareRevisions, revisionHash } from "../../../shared/model/revision.js";
import type { Service } from "../../../shared/model/service.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { nextRevision } from "../orchestrator/core/updater/restore-revision.js";

/**
 * Creates or updates a service that runs for as long as its settings ask for it, such as the router.
 * @returns undefined if nothing has to change, or a user's service has the name
 */
export function planOwnService(
  view: StoreView,
  present: Service | undefined,
  spec: ServiceSpec,
  { atMs, newId }: { readonly newId: ServiceId; readonly atMs: number },
): Change | undefined {
  if (present === undefined) {
    const isNameTaken = view.serviceByName(spec.Name ?? "") !== undefined;
    return isNameTaken ? undefined : planOwnServiceCreation(newId, spec, atMs);
  }
  const { TaskTemplate: template, ...frame } = completeServiceSpec(spec);
  const { id: serviceId } = present;
  const number = nextRevision(view, serviceId, present.revision);
  const newRevision = {
    serviceId,
    number,
    createdAtMs: atMs,
    template,
    hash: revisionHash(template),
  };
  if (compareRevisions(view.revision(serviceId, present.revision), newRevision) === "none")
    return undefined;
  const previous = { frame: present.frame, revision: present.revision };
  return { kind: "update-service", serviceId, frame, revision: number, newRevision, previous };
}

export function planOwnServiceCreation(id: ServiceId, spec: ServiceSpec, atMs: number): Change {
  const { TaskTemplate: template, ...frame } = completeServiceSpec(spec);
  const hash = revisionHash(template);
  return {
    kind: "create-service",
    service: { id, version: 0, createdAtMs: atMs, updatedAtMs: atMs, frame, revision: 1 },
    revision: { serviceId: id, number: 1, createdAtMs: atMs, template, hash },
  };
}
