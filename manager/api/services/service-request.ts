/**
 * Parses and validates requests that create or update a service. The routes that execute the change
 * and those that only plan it share this code, so both report the same errors.
 */
import type { FastifyRequest } from "fastify";

import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import { isJob, type Service } from "../../../shared/model/service.js";
import { withStoredLabels } from "../../../shared/model/settings/find-setting.js";
import { withStoredImage } from "../../images/core/image-use.js";
import {
  type NextCredential,
  planServiceCredential,
} from "../../orchestration/orchestrator/core/updater/service-credential.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { ApiContext } from "../api-context.js";
import { withCurrentFiles } from "../core/file-kind.js";
import { findService } from "../core/find-object.js";
import { MalformedRequestError } from "../core/malformed-request.js";
import { withNetworkIds } from "../networks/core/network-changes.js";
import { readRegistryAuth } from "../registries/registry-auth.js";
import {
  pathId,
  queryFlag,
  queryText,
  queryVersion,
  readJson,
  userAgentOf,
} from "../request-input.js";
import type { RequestWithBody, RequestWithId } from "../route-handler.js";
import { withCanaries } from "./core/canary-changes.js";
import { checkEngines } from "./core/check-engines.js";
import { checkVolumesAreCurrent } from "./core/check-outdated-volumes.js";
import { checkPrimaryAliases } from "./core/check-primary.js";
import { checkService } from "./core/check-service.js";
import { checkMinAvailable, ignoringMinimum } from "./core/min-available.js";
import { randomServiceName } from "./core/random-service-name.js";
import {
  type AcceptedSpec,
  type PlannedUpdate,
  planRollbackToRevision,
  planServiceCreate,
  planServiceRollback,
  planServiceUpdate,
  previousOf,
  splitSpec,
} from "./core/service-changes.js";

export interface ServiceRequest {
  /** @throws ClusterError the change conflicts with the current state. */
  readonly changeOf: (view: StoreView, atMs: number) => Change;
  /**
   * Changes of the service's registry credential, from the view before the change above.
   * @throws FailedPreconditionError
   */
  readonly credentialChanges: (view: StoreView) => readonly Change[];
  /** The client has written the spec anew, as `stack deploy` does, and has not edited the stored one. */
  readonly replacesSpec?: boolean;
  /** The number of replicas that the client has chosen, or has read. */
  readonly askedReplicas?: number | undefined;
}

/** @throws MalformedRequestError, InvalidArgumentError */
export function readServiceCreate(
  request: RequestWithBody<ServiceSpec>,
  context: ApiContext,
): ServiceRequest & { readonly id: ServiceId } {
  const spec = acceptSpec(readJson(request, ServiceSpec), context);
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
  const rollback = rollbackOf(request);
  const sent = readJson(request, ServiceSpec);
  const credential = credentialOf(request);
  const id = pathId(request);
  const by = userAgentOf(request);
  if (rollback) {
    return {
      changeOf: withOverride(request, (view, atMs) => {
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
  // Every stored spec has this default, and no Compose file can set it.
  const editsSpec = Boolean(sent.TaskTemplate?.Runtime);
  return {
    replacesSpec: !editsSpec,
    askedReplicas: sent.Mode?.Replicated?.Replicas,
    changeOf: withOverride(request, (view, atMs) =>
      updateChange(view, findService(view, id), spec, {
        expectedVersion,
        atMs,
        by,
        editsSpec,
        ignoresMinimum,
      }),
    ),
    credentialChanges: (view) => {
      const service = findService(view, id);
      if (credential === "previous") previousOf(service);
      return planServiceCredential(view, service.id, credential);
    },
  };
}

/** @throws ClusterError the service conflicts with the state. */
export function createChange(
  view: StoreView,
  id: ServiceId,
  spec: AcceptedSpec,
  authorship: Omit<PlannedUpdate, "expectedVersion">,
): Change {
  checkEngines(view, spec.template);
  checkMinAvailable(view, spec.frame);
  const complete = resolved(view, spec);
  checkPrimaryAliases(view, id, complete);
  return planServiceCreate(view, id, complete, authorship);
}

/** @throws as `createChange` */
export function updateChange(
  view: StoreView,
  service: Service,
  spec: AcceptedSpec,
  planned: PlannedUpdate & { readonly ignoresMinimum?: boolean },
): Change {
  checkEngines(view, spec.template, view.revision(service.id, service.revision)?.template);
  checkMinAvailable(view, spec.frame, service.frame, planned);
  const { frame, template } = resolved(view, spec);
  checkPrimaryAliases(view, service.id, { frame, template });
  const change = planServiceUpdate(view, service, { frame, template }, planned);
  if (!isJob(frame)) return withCanaries(view, service, change, planned.atMs);
  if (change.newRevision === undefined) return change;
  // A rotation leaves a job alone, until it runs again.
  const current = { frame, template: withCurrentFiles(view, template) };
  return planServiceUpdate(view, service, current, planned);
}

/** @throws InvalidArgumentError */
export function acceptSpec(sent: ServiceSpec, context: Pick<ApiContext, "random">): AcceptedSpec {
  const spec = completeServiceSpec({
    ...withNetworksInTemplate(withStoredLabels(sent)),
    Name: sent.Name || randomServiceName(context.random),
  });
  checkService(spec);
  return splitSpec(spec);
}

function resolved(view: StoreView, { frame, template }: AcceptedSpec): AcceptedSpec {
  return { frame, template: withStoredImage(view, withNetworkIds(view, template)) };
}

/** Clients before API 1.25 send a service's networks outside its task template. */
function withNetworksInTemplate(spec: ServiceSpec): ServiceSpec {
  const { Networks: legacyNetworks = [], TaskTemplate: template = {}, ...rest } = spec;
  if (legacyNetworks.length === 0 || (template.Networks ?? []).length > 0) return spec;
  return { ...rest, TaskTemplate: { ...template, Networks: legacyNetworks } };
}

function rollbackOf(request: FastifyRequest): boolean {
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
export function readServiceRollback(request: RequestWithId): ServiceRequest["changeOf"] {
  const to = queryText(request, "to") ?? "";
  if (!/^[1-9][0-9]{0,8}$/.test(to)) {
    throw new MalformedRequestError(
      `invalid revision '${to}': must be a whole number of 1 or more`,
    );
  }
  const expectedVersion = queryVersion(request, "service");
  const by = userAgentOf(request);
  return withOverride(request, (view, atMs) => {
    const service = findService(view, pathId(request));
    const revision = Number(to);
    const change = planRollbackToRevision(view, service, revision, { expectedVersion, atMs, by });
    if (!allowsOutdatedVolumes(request))
      checkVolumesAreCurrent(view, service, { frame: service.frame, revision }, atMs);
    return checkedRollback(view, change);
  });
}

function allowsOutdatedVolumes(request: FastifyRequest): boolean {
  return queryFlag(request, "allowOutdatedVolumes");
}

/** Another service may have taken a name of the earlier spec since. @throws InvalidArgumentError */
function checkedRollback(view: StoreView, change: Change): Change {
  if (change.kind !== "update-service") return change;
  const { frame, newRevision, revision, serviceId } = change;
  const { template = {} } = newRevision ?? view.revision(serviceId, revision) ?? {};
  checkPrimaryAliases(view, serviceId, { frame, template });
  return change;
}

function withOverride(
  request: RequestWithId,
  changeOf: ServiceRequest["changeOf"],
): ServiceRequest["changeOf"] {
  if (!queryFlag(request, "ignoreMinAvailable")) return changeOf;
  return (view, atMs) =>
    ignoringMinimum(findService(view, pathId(request)), changeOf(view, atMs), atMs);
}
