/** `/skep/v1/one-offs`: creates and starts one-off tasks, and renews their leases. They are removed as services are. */
import { OneOffRequest } from "../../../shared/docker-api/one-off.js";
import { FailedPreconditionError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import { ONE_OFF_FORMAT } from "../../../shared/model/one-off.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { clientOf } from "../../api/access/api-client.js";
import { checkService } from "../../api/access/check-tasks.js";
import { writerFor } from "../../api/access/client-writer.js";
import { readCommitted } from "../../api/api-context.js";
import { readRegistryAuth } from "../../api/registries/registry-auth.js";
import {
  idempotent,
  pathId,
  queryBoolean,
  readJson,
  userAgentOf,
} from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { acceptSpec, createChange } from "../../api/services/accept-service.js";
import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { epochOf } from "../../store/core/epoch.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { createRecord, updateRecord } from "../../store/records/write-records.js";
import { oneOffSpec, sourceSlot } from "./core/one-off-spec.js";
import { showOneOff } from "./core/show-one-off.js";

export const oneOffRoutes: readonly Route[] = [
  route("POST /skep/v1/one-offs", {
    summary: "Prepare a one-off task for `skep run`; Docker's `DELETE /services/:id` removes it",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: OneOffRequest,
    handle: async (request, context, reply) => {
      const sent = readJson(request);
      const { Service: name = "" } = sent;
      const sentAuth = readRegistryAuth(request);
      const id = newId<ServiceId>(context.random);
      const created = await writerFor(request, context).update<{ ID: string }>(
        (tx) => {
          const { atMs, view } = tx;
          checkReadableByManagers(view, ONE_OFF_FORMAT);
          const source = sourceSlot(view, name);
          // The task gets the service's registry login, so the client must be allowed to change that service.
          if (source !== undefined) checkService(view, source.service, clientOf(request));
          const spec = acceptSpec(oneOffSpec(view, id, sent, source), context);
          tx.apply(createChange(view, id, spec, { atMs, by: userAgentOf(request) }));
          const auth =
            sentAuth ?? (source && view.registryCredential(source.service.id)?.auth) ?? "";
          for (const change of planServiceCredential(view, id, { auth })) tx.apply(change);
          const facts = { epoch: epochOf(view), slot: `${name}.${source?.slot ?? 1}`, renewals: 0 };
          createRecord(tx, { kind: "one-off", key: id, facts });
          return { ID: id };
        },
        idempotent(request, "create-one-off", ({ objectId: ID = "" }) => ({ ID })),
      );
      reply.code(201);
      return created;
    },
  }),

  route("GET /skep/v1/one-offs/:id", {
    summary: "The state, the task and the exit status of a one-off task",
    isInternal: true,
    role: "viewer",
    handle: (request, context) =>
      readCommitted(context, (view) => {
        const { record, service } = findOneOff(view, pathId(request));
        return showOneOff(view, service, record.facts);
      }),
  }),

  route("POST /skep/v1/one-offs/:id/start", {
    summary: "Start a one-off task once it is `ready`: `?detach=`",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const started = queryBoolean(request, "detach") ? "detached" : "attached";
      await writerFor(request, context).update((tx) => {
        const { record, service } = findOneOff(tx.view, pathId(request));
        checkService(tx.view, service, clientOf(request));
        if (record.facts.started !== undefined) return;
        const { Message, Name, State } = showOneOff(tx.view, service, record.facts);
        if (State !== "ready")
          throw new FailedPreconditionError(
            `${Name} cannot start: ${Message || "it is not ready"}`,
          );
        updateRecord(tx, record, { started });
      });
    },
  }),

  route("POST /skep/v1/one-offs/:id/renew", {
    summary: "Keep a one-off task for another minute, unless it is detached",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      await writerFor(request, context).update((tx) => {
        const { record, service } = findOneOff(tx.view, pathId(request));
        checkService(tx.view, service, clientOf(request));
        updateRecord(tx, record, { renewals: record.facts.renewals + 1 });
      });
    },
  }),
];

/** @throws NotFoundError */
function findOneOff(
  view: StoreView,
  id: string,
): { readonly record: StoredRecord<"one-off">; readonly service: Service } {
  const record = findRecord(view, "one-off", id);
  const service = view.service(id as ServiceId);
  if (record === undefined || service === undefined) throw new NotFoundError("service", id);
  return { record, service };
}
