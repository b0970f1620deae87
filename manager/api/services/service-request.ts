/**
 * Parses and validates requests that create or update a service. The routes that execute the change
 * and those that only plan it share this code, so both report the same errors.
 */
import type { FastifyRequest } from "fastify";

import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import {
  type NextCredential,
  planServiceCredential,
} from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { checkVolumesAreCurrent } from "../../scheduling/volumes/core/outdated-volumes.js";
import type { ApiContext } from "../api-context.js";
import { findService } from "../lookup/core/find-object.js";
import { readRegistryAuth } from "../registries/registry-auth.js";
import {
  pathId,
  queryFlag,
  queryText,
  queryVersion,
  readJson,
  userAgentOf,
} from "../request-input.js";
import type { RequestWithBody, RequestWithId } from "../route.js";
import { acceptSpec, checkedRollback, createChange, updateChange } from "./accept-service.js";
import { mayBeOutdated } from "./core/manual-scale.js";
import { ignoringMinimum } from "./core/min-available.js";
import { planRollbackToRevision, planServiceRollback, previousOf } from "./core/service-changes.js";
import type { ServiceRequest } from "./write-service.js";

/** @throws MalformedRequestError, InvalidArgumentError */
export function readServiceCreate(
  request: RequestWithBody<ServiceSpec>,
  context: ApiContext,
): ServiceRequest & { readonly id: ServiceId } {
  const spec = acceptSpec(readJson(request), context);
  const id = newId<ServiceId>(context.random);
  const by = userAgentOf(request);
  const auth = readRegistryAuth(request) ?? "";
  return {
    id,
    askedReplicas: spec.frame.Mode?.Replicated?.Replicas,
    changeOf: (view, atMs) => createChange(view, id, spec, { atMs, by }),
    credentialChanges: (view) => planServiceCredential(view, id, { auth }),
  };
}

/** @throws MalformedRequestError, InvalidArgumentError */
export function readServiceUpdate(
  request: RequestWithId & RequestWithBody<ServiceSpec>,
  context: ApiContext,
): ServiceRequest {
  const expectedVersion = queryVersion(request, "service");
  const rollback = isRollbackRequest(request);
  const sent = readJson(request);
  const credential = credentialOf(request);
  const id = pathId(request);
  const by = userAgentOf(request);
  if (rollback) {
    return {
      changeOf: withMinimumOverride(request, (view, atMs) => {
        const service = findService(view, id);
        const change = planServiceRollback(view, service, { expectedVersion, atMs, by });
        if (!allowsOutdatedVolumes(request))
          checkVolumesAreCurrent(view, service, previousOf(service), atMs);
        return checkedRollback(view, change);
      }),
      credentialChanges: (view) =>
        planServiceCredential(view, findService(view, id).id, "previous"),
    };
  }
  const spec = acceptSpec(sent, context);
  const ignoresMinimum = queryFlag(request, "ignoreMinAvailable");
  // Every stored spec has a `Runtime`, and no Compose file can set it. So a spec with one is an edit of the stored spec.
  const editsSpec = Boolean(sent.TaskTemplate?.Runtime);
  // The autoscaler changes no version, so only the client knows that its number is merely what it has read.
  const keepsReplicas = queryFlag(request, "keepReplicas");
  const askedReplicas = keepsReplicas ? undefined : sent.Mode?.Replicated?.Replicas;
  return {
    replacesSpec: !editsSpec,
    askedReplicas,
    changeOf: withMinimumOverride(request, (view, atMs) => {
      const service = findService(view, id);
      const mayScale =
        editsSpec &&
        askedReplicas !== undefined &&
        !mayBeOutdated(service, { replicas: askedReplicas, atMs, by });
      return updateChange(view, service, spec, {
        expectedVersion,
        atMs,
        by,
        mayScale,
        ignoresMinimum,
      });
    }),
    credentialChanges: (view) => {
      const service = findService(view, id);
      // This throws if the service has no previous spec.
      if (credential === "previous") previousOf(service);
      return planServiceCredential(view, service.id, credential);
    },
  };
}

function isRollbackRequest(request: FastifyRequest): boolean {
  const rollback = queryText(request, "rollback") ?? "";
  if (rollback === "" || rollback === "none") return false;
  if (rollback === "previous") return true;
  throw new MalformedRequestError(`unrecognized rollback option ${rollback}`);
}

/** As in Docker, a credential in the header takes precedence over `registryAuthFrom`. */
function credentialOf(request: FastifyRequest): NextCredential {
  const source = queryText(request, "registryAuthFrom") ?? "";
  if (!["", "spec", "previous-spec"].includes(source)) {
    throw new MalformedRequestError(`invalid registryAuthFrom '${source}'`);
  }
  const auth = readRegistryAuth(request);
  if (auth !== undefined) return { auth };
  return source === "previous-spec" ? "previous" : "current";
}

/** `?to=REVISION&version=N` @throws MalformedRequestError */
export function readServiceRollback(
  request: RequestWithId,
  { features }: ApiContext,
): ServiceRequest["changeOf"] {
  const to = queryText(request, "to") ?? "";
  if (!/^[1-9][0-9]{0,8}$/.test(to)) {
    throw new MalformedRequestError(
      `invalid revision '${to}': must be a whole number of 1 or more`,
    );
  }
  const expectedVersion = queryVersion(request, "service");
  const by = userAgentOf(request);
  return withMinimumOverride(request, (view, atMs) => {
    const service = findService(view, pathId(request));
    const revision = Number(to);
    const change = planRollbackToRevision(view, service, revision, { expectedVersion, atMs, by });
    // The earlier template has never been checked together with the present settings.
    const spec = {
      ...service.frame,
      TaskTemplate: view.revision(service.id, revision)?.template ?? {},
    };
    for (const feature of features) feature.checkRevision?.(spec);
    if (!allowsOutdatedVolumes(request))
      checkVolumesAreCurrent(view, service, { frame: service.frame, revision }, atMs);
    return checkedRollback(view, change);
  });
}

function allowsOutdatedVolumes(request: FastifyRequest): boolean {
  return queryFlag(request, "allowOutdatedVolumes");
}

function withMinimumOverride(
  request: RequestWithId,
  changeOf: ServiceRequest["changeOf"],
): ServiceRequest["changeOf"] {
  if (!queryFlag(request, "ignoreMinAvailable")) return changeOf;
  return (view, atMs) =>
    ignoringMinimum(findService(view, pathId(request)), changeOf(view, atMs), atMs);
}
