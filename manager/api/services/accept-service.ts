/**
 * Turns the spec that a user sent into a checked change of the store. Routes, deployments and dry runs
 * share these functions, so all of them refuse the same specs with the same errors.
 */
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { isJob, type Service } from "../../../shared/model/service.js";
import { withStoredLabels } from "../../../shared/settings/core/find-setting.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { ApiContext } from "../api-context.js";
import { withCurrentFiles } from "../lookup/core/file-kind.js";
import { withNetworkIds } from "../networks/core/network-changes.js";
import { withCanaries } from "./core/canary-changes.js";
import { checkEngines } from "./core/checks/check-engines.js";
import { checkFixedAddresses } from "./core/checks/check-fixed-addresses.js";
import { checkPrimaryAliases } from "./core/checks/check-primary.js";
import { checkService } from "./core/checks/check-service.js";
import { checkMinAvailable } from "./core/min-available.js";
import { randomServiceName } from "./core/random-service-name.js";
import {
  type AcceptedSpec,
  type PlannedUpdate,
  planServiceCreate,
  planServiceUpdate,
  splitSpec,
} from "./core/service-changes.js";
import { withStoredImage } from "./core/stored-image.js";

/** @throws InvalidArgumentError */
export function acceptSpec(
  sent: ServiceSpec,
  { features, random }: Pick<ApiContext, "features" | "random">,
): AcceptedSpec {
  const spec = completeServiceSpec({
    ...withNetworksInTemplate(withStoredLabels(sent)),
    Name: sent.Name || randomServiceName(random),
  });
  checkService(spec, features);
  return splitSpec(spec);
}

/** @throws ClusterError if the service conflicts with the state */
export function createChange(
  view: StoreView,
  id: ServiceId,
  spec: AcceptedSpec,
  authorship: Omit<PlannedUpdate, "expectedVersion">,
): Change {
  checkEngines(view, spec.template);
  checkMinAvailable(view, spec.frame);
  const complete = withResolvedReferences(view, spec);
  checkPrimaryAliases(view, id, complete);
  checkFixedAddresses(view, id, complete);
  return planServiceCreate(view, id, complete, authorship);
}

/** @throws ClusterError if the service conflicts with the state */
export function updateChange(
  view: StoreView,
  service: Service,
  spec: AcceptedSpec,
  planned: PlannedUpdate & { readonly ignoresMinimum?: boolean },
): Change {
  checkEngines(view, spec.template, view.revision(service.id, service.revision)?.template);
  checkMinAvailable(view, spec.frame, service.frame, planned);
  const { frame, template } = withResolvedReferences(view, spec);
  checkPrimaryAliases(view, service.id, { frame, template });
  checkFixedAddresses(view, service.id, { frame, template });
  const change = planServiceUpdate(view, service, { frame, template }, planned);
  if (!isJob(frame)) return withCanaries(view, service, change, planned.atMs);
  if (change.newRevision === undefined) return change;
  // The rotation of a secret leaves a job alone. The job gets the current versions now, because it runs again.
  const current = { frame, template: withCurrentFiles(view, template) };
  return planServiceUpdate(view, service, current, planned);
}

/**
 * Checks a rollback, because another service may have taken an alias of the earlier spec since.
 * @throws InvalidArgumentError
 */
export function checkedRollback(view: StoreView, change: Change): Change {
  if (change.kind !== "update-service") return change;
  const { frame, newRevision, revision, serviceId } = change;
  const { template = {} } = newRevision ?? view.revision(serviceId, revision) ?? {};
  checkPrimaryAliases(view, serviceId, { frame, template });
  return change;
}

/** Replaces the names of networks by their ids, and the name of one of the cluster's images by its digest. */
function withResolvedReferences(view: StoreView, { frame, template }: AcceptedSpec): AcceptedSpec {
  return { frame, template: withStoredImage(view, withNetworkIds(view, template)) };
}

/** Clients before API 1.25 send a service's networks outside its task template. */
function withNetworksInTemplate(spec: ServiceSpec): ServiceSpec {
  const { Networks: legacyNetworks = [], TaskTemplate: template = {}, ...rest } = spec;
  if (legacyNetworks.length === 0 || (template.Networks ?? []).length > 0) return spec;
  return { ...rest, TaskTemplate: { ...template, Networks: legacyNetworks } };
}
