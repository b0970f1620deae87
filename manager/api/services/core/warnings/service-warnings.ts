/** Settings of a service that are accepted, but do not have the effect that a user may expect. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { addedPorts } from "../../../../../shared/model/added-ports.js";
import { boundPorts } from "../../../../../shared/model/bound-ports.js";
import { wantedRevisions } from "../../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { hasSpreadEffect } from "../../../../../shared/model/spread-label.js";
import { unmatchedSharedPaths } from "../../../../../shared/model/volumes/host-directories.js";
import { labelWarnings } from "../../../../../shared/settings/core/check-labels.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { ServiceRules } from "../../../core/service-rules.js";
import { portsOfSkepd } from "../checks/check-endpoint.js";
import { fixedAddressWarnings } from "../checks/check-fixed-addresses.js";
import { primaryWarnings } from "../checks/check-primary.js";
import { readinessWarnings } from "../checks/check-readiness.js";
import { runWarnings } from "../checks/check-runs.js";
import { minimumWarnings } from "../min-available.js";

/** @param view with the service as it was just created or updated */
export function serviceWarnings(
  view: StoreView,
  id: ServiceId,
  before: Service | undefined,
  features: readonly ServiceRules[],
): string[] {
  const service = view.service(id);
  const template = service && view.revision(id, service.revision)?.template;
  if (service === undefined || template === undefined) return [];
  const changed = { service, template, before };
  const own = [
    ...ignoredLabels(service, template),
    ...templateWarnings(template),
    ...sharedPathWarnings(service, template),
    ...portWarnings(view, service),
    ...fixedAddressWarnings(view, service, template),
    ...minimumWarnings(service),
    ...canaryWarnings(view, service),
    ...readinessWarnings(view, service, template),
    ...primaryWarnings(view, service, template),
    ...runWarnings(service.frame, template),
    ...features.flatMap((feature) => feature.serviceWarnings?.(view, changed) ?? []),
  ];
  return [
    ...features.flatMap((feature) => feature.dataWarnings?.(view, changed) ?? []),
    ...own.map((text) => `${serviceName(service.frame)}: ${text}`),
  ];
}

/** A sentence for each label of the service, its containers or its volumes that has no effect. */
export function ignoredLabels({ frame }: Service, template: TaskSpec = {}): string[] {
  return [
    ...labelWarnings("service", frame.Labels),
    ...labelWarnings("container", template.ContainerSpec?.Labels),
    ...labelWarnings("volume", volumeLabels(template)),
  ];
}

function volumeLabels({ ContainerSpec: { Mounts = [] } = {} }: TaskSpec): Record<string, string> {
  return Object.fromEntries(
    Mounts.flatMap(({ VolumeOptions }) => Object.entries(VolumeOptions?.Labels ?? {})),
  );
}

function templateWarnings({ Networks = [], Placement, Resources }: TaskSpec): string[] {
  const descriptors = (Placement?.Preferences ?? []).map(
    ({ Spread }) => Spread?.SpreadDescriptor ?? "",
  );
  const named = (Resources?.Reservations?.GenericResources ?? [])
    .map(({ NamedResourceSpec }) => NamedResourceSpec)
    .filter((resource) => resource !== undefined);
  return [
    ...descriptors
      .filter((descriptor) => !hasSpreadEffect(descriptor))
      .map(
        (descriptor) =>
          `the preference spread=${descriptor} is ignored: use node.labels.NAME, engine.labels.NAME or node.id.`,
      ),
    ...Networks.flatMap(({ DriverOpts = {} }) => Object.keys(DriverOpts)).map(
      (option) => `the driver option ${option} of a network is ignored.`,
    ),
    ...named.map(
      ({ Kind = "", Value = "" }) =>
        `a task gets one resource of the kind ${Kind}, which need not be ${Value}.`,
    ),
  ];
}

function sharedPathWarnings({ frame }: Service, template: TaskSpec): string[] {
  return unmatchedSharedPaths(template, frame.Labels).map(
    (path) =>
      `the shared directory ${path} has no effect, because the service mounts neither that path of its host nor one inside it.`,
  );
}

function canaryWarnings(view: StoreView, service: Service): string[] {
  const [canary, stable] = wantedRevisions(service).map((number) =>
    view.revision(service.id, number),
  );
  if (canary?.mesh === undefined || stable === undefined || stable.mesh !== undefined) return [];
  return [
    "only the canaries join the ingress network, so its new route or port cannot reach the other tasks until the update is promoted.",
  ];
}

function portWarnings(view: StoreView, { frame }: Service): string[] {
  const ports = frame.EndpointSpec?.Ports ?? [];
  if (ports.length === 0) return [];
  const fixed = addedPorts(frame);
  const taken = new Set(
    view
      .nodes()
      .flatMap(portsOfSkepd)
      .filter((port) => fixed.has(port)),
  );
  const bound = boundPorts(frame);
  const isBound = ports.some((port) => bound(port) !== undefined);
  // Releases that report their ports also know the label.
  const earlier = isBound
    ? view.nodes().filter(({ description }) => description && !description.Ports)
    : [];
  return [
    ...[...taken].map((port) => `port ${port} is not published, because skepd uses it.`),
    ...(earlier.length === 0
      ? []
      : [
          `its ports answer on every address of ${earlier.map(nodeHostname).join(", ")}, until Skep is upgraded there, and tasks with mode=host are replaced.`,
        ]),
  ];
}
