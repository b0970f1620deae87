/** Creates, renews and removes the one-off task with which a deployment checks an image. */
import type { WantedService } from "../../../../shared/docker-api/deployment.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { containerOptions, withOptionLabels } from "../../../../shared/model/container-options.js";
import { newId, type ServiceId } from "../../../../shared/model/ids.js";
import type { ApiContext } from "../../../api/api-context.js";
import { decodeRegistryAuth } from "../../../api/registries/stored-auth.js";
import { acceptSpec, createChange } from "../../../api/services/accept-service.js";
import { planServiceCredential } from "../../../orchestration/orchestrator/core/updater/service-credential.js";
import { epochOf } from "../../../store/core/epoch.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import { createRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { oneOffSpec } from "../../one-off/core/one-off-spec.js";
import { readWanted } from "../releases/deployment-parts.js";
import { releasedSpecs } from "../releases/release-records.js";
import { wantedService } from "./core/derive-stages.js";
import type { ImageCheckAction } from "./core/stage.js";

export function applyImageCheck(
  tx: Transaction,
  actor: Pick<ApiContext, "features" | "random"> & { readonly stack: string },
  action: ImageCheckAction,
): void {
  const { atMs, view } = tx;
  switch (action.kind) {
    case "begin-image-check": {
      const { name, nodeId, service } = action;
      const wanted = checkedService(view, actor.stack, service);
      const id = newId<ServiceId>(actor.random);
      const TaskTemplate = imageOnly(wanted.Spec.TaskTemplate ?? {}, nodeId);
      const request = { Name: name, Service: service, Stack: actor.stack, TaskTemplate };
      const spec = acceptSpec(oneOffSpec(view, id, request, undefined), actor);
      tx.apply(createChange(view, id, spec, { atMs }));
      const present = view.serviceByName(service);
      const kept = present && view.registryCredential(present.id)?.auth;
      const auth = decodeRegistryAuth(wanted.RegistryAuth) ?? kept ?? "";
      for (const change of planServiceCredential(view, id, { auth })) tx.apply(change);
      const facts = { epoch: epochOf(view), slot: `${service}.1`, renewals: 0 };
      createRecord(tx, { kind: "one-off", key: id, facts });
      return;
    }
    case "renew-image-check": {
      const record = findRecord(view, "one-off", action.id);
      if (record !== undefined) updateRecord(tx, record, { renewals: record.facts.renewals + 1 });
      return;
    }
    case "end-image-check":
      for (const serviceId of action.ids) tx.apply({ kind: "remove-service", serviceId });
  }
}

/** The service as the deployment wants it, or as the target of the rollback has it. */
function checkedService(
  view: StoreView,
  stack: string,
  name: string,
): Pick<WantedService, "RegistryAuth" | "Spec"> {
  const { RollbackOf } = findRecord(view, "deployment", stack)?.facts.release ?? {};
  const target = releasesOf(view, stack).find((release) => release.Number === RollbackOf);
  if (target === undefined) return wantedService(readWanted(view, stack), name);
  return { Spec: releasedSpecs(view, target).find(({ Name }) => Name === name) ?? {} };
}

/**
 * Keeps only the image of a template. The service's networks and files may not exist yet, and the
 * service that it replaces still holds its resources.
 */
function imageOnly({ ContainerSpec: container = {} }: TaskSpec, nodeId: string): TaskSpec {
  const { platform, pull } = containerOptions(container);
  const Labels = withOptionLabels({}, { ...(platform && { platform }), ...(pull && { pull }) });
  return {
    // An engine creates no container without a command.
    ContainerSpec: { Image: container.Image ?? "", Command: ["true"], Labels },
    Placement: { Constraints: [`node.id==${nodeId}`] },
  };
}
