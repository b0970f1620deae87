/** The change that gives a service of the cluster itself the spec that its settings define. */
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { compareRevisions, revisionHash } from "../../shared/model/revision.js";
import type { Service } from "../../shared/model/service.js";
import { nextRevision } from "../orchestration/orchestrator/core/updater/restore-revision.js";
import type { Change } from "../store/core/change.js";
import type { StoreView } from "../store/core/view.js";

/** @returns undefined if nothing has to change, or a user's service has the name */
export function planOwnService(
  view: StoreView,
  present: Service | undefined,
  spec: ServiceSpec,
  { atMs, newId }: { readonly newId: ServiceId; readonly atMs: number },
): Change | undefined {
  const { TaskTemplate: template, ...frame } = completeServiceSpec(spec);
  const stored = { createdAtMs: atMs, template, hash: revisionHash(template) };
  if (present === undefined) {
    if (view.serviceByName(spec.Name ?? "") !== undefined) return undefined;
    const service = {
      id: newId,
      version: 0,
      createdAtMs: atMs,
      updatedAtMs: atMs,
      frame,
      revision: 1,
    };
    return {
      kind: "create-service",
      service,
      revision: { ...stored, serviceId: newId, number: 1 },
    };
  }
  const { id: serviceId } = present;
  const number = nextRevision(view, serviceId, present.revision);
  const newRevision = { ...stored, serviceId, number };
  if (compareRevisions(view.revision(serviceId, present.revision), newRevision) === "none")
    return undefined;
  const previous = { frame: present.frame, revision: present.revision };
  return { kind: "update-service", serviceId, frame, revision: number, newRevision, previous };
}
