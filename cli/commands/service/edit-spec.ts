/** Applies the flags of `service update` to a service's spec; everything else stays unchanged. */
import type { EndpointPortConfig, EndpointSpec } from "../../../shared/docker-api/endpoint.js";
import type { GenericResource } from "../../../shared/docker-api/resources.js";
import type { EveryField } from "../../../shared/docker-api/schema.js";
import type { ServiceMode, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type {
  Placement,
  ResourceRequirements,
  TaskSpec,
} from "../../../shared/docker-api/task-spec.js";
import { ORDER_KINDS, withChosenOrders } from "../../../shared/model/default-order.js";
import { withStatedParallelism } from "../../../shared/model/default-parallelism.js";
import { portKey } from "../../../shared/model/port-key.js";
import { storedLabel } from "../../../shared/settings/core/find-setting.js";
import { UsageError } from "../../errors.js";
import { withRoutes } from "../../flags/routes.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import { editedContainer } from "./edit-container.js";
import { editByKey, editMap, editSet, ifEdited } from "./edit-lists.js";
import { endpointMode, logDriverFrom, restartPolicyFrom } from "./spec-from-flags.js";
import { rollbackConfigFrom, updateConfigFrom } from "./update-config.js";
import type { UpdateFlags } from "./update-flags.js";

/**
 * Networks, secrets and configs are resolved by the daemon and edited in `update.ts`.
 * @throws UsageError
 */
export function editedSpec(stored: ServiceSpec, flags: UpdateFlags): ServiceSpec {
  const chosen = ORDER_KINDS.filter((kind) => flags[`${kind}-order`] !== undefined);
  const stated = ORDER_KINDS.filter((kind) => flags[`${kind}-parallelism`] !== undefined);
  const before = withStatedParallelism(withChosenOrders(stored, chosen), stated);
  const labels = {
    add: flags["label-add"],
    remove: flags["label-rm"]?.flatMap((label) => [label, storedLabel(label)]),
  };
  return {
    ...before,
    ...omitUndefined({
      Labels: withRoutes(editMap(before.Labels, labels), flags["route-add"], flags["route-rm"]),
      TaskTemplate: editedTask(before.TaskTemplate ?? {}, flags),
      Mode: editedMode(before.Mode ?? {}, flags),
      UpdateConfig: updateConfigFrom(flags, before.UpdateConfig),
      RollbackConfig: rollbackConfigFrom(flags, before.RollbackConfig),
      EndpointSpec: editedEndpoint(before.EndpointSpec ?? {}, flags),
    }),
  };
}

function editedTask(before: TaskSpec, flags: UpdateFlags): TaskSpec {
  const restart = restartPolicyFrom(flags);
  return {
    ...before,
    ContainerSpec: editedContainer(before.ContainerSpec ?? {}, flags),
    ...omitUndefined({
      Resources: editedResources(before.Resources ?? {}, flags),
      RestartPolicy: restart && { ...before.RestartPolicy, ...restart },
      Placement: editedPlacement(before.Placement ?? {}, flags),
      ForceUpdate: flags.force === true ? (before.ForceUpdate ?? 0) + 1 : undefined,
      LogDriver: logDriverFrom(flags, before.LogDriver),
    } satisfies EveryField<
      TaskSpec,
      "ContainerSpec" | "NetworkAttachmentSpec" | "Networks" | "PluginSpec" | "Runtime"
    >),
  };
}

function editedMode(before: ServiceMode, flags: UpdateFlags): ServiceMode | undefined {
  const { replicas } = flags;
  const concurrent = flags["max-concurrent"];
  if (before.ReplicatedJob !== undefined) {
    const job = undefinedIfEmpty({ TotalCompletions: replicas, MaxConcurrent: concurrent });
    return job && { ...before, ReplicatedJob: { ...before.ReplicatedJob, ...job } };
  }
  if (concurrent !== undefined) {
    throw new UsageError("max-concurrent can only be used with replicated-job mode");
  }
  if (replicas === undefined) return undefined;
  if (before.Replicated === undefined) {
    throw new UsageError("replicas can only be used with replicated mode");
  }
  return { ...before, Replicated: { ...before.Replicated, Replicas: replicas } };
}

function editedResources(
  before: ResourceRequirements,
  flags: UpdateFlags,
): ResourceRequirements | undefined {
  const limits = undefinedIfEmpty({
    NanoCPUs: flags["limit-cpu"],
    MemoryBytes: flags["limit-memory"],
    Pids: flags["limit-pids"],
  });
  const generic = { add: flags["generic-resource-add"], remove: flags["generic-resource-rm"] };
  const reservations = undefinedIfEmpty({
    NanoCPUs: flags["reserve-cpu"],
    MemoryBytes: flags["reserve-memory"],
    GenericResources: ifEdited(generic, ({ add, remove }) =>
      editedGeneric(before.Reservations?.GenericResources ?? [], add ?? [], remove ?? []),
    ),
  });
  const edited = undefinedIfEmpty({
    Limits: limits && { ...before.Limits, ...limits },
    Reservations: reservations && { ...before.Reservations, ...reservations },
  });
  return edited && { ...before, ...edited };
}

function editedGeneric(
  before: readonly GenericResource[],
  add: readonly GenericResource[],
  remove: readonly string[],
): GenericResource[] {
  const known = new Set([...before, ...add].map(kindOf));
  const missing = remove.find((kind) => !known.has(kind));
  if (missing !== undefined) {
    throw new UsageError(`could not find generic-resource \`${missing}\` to remove it`);
  }
  return editByKey(before, kindOf, { add }).filter(
    (resource) => !remove.includes(kindOf(resource)),
  );
}

function kindOf(resource: GenericResource): string {
  return resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind ?? "";
}

function editedPlacement(before: Placement, flags: UpdateFlags): Placement | undefined {
  const constraints = { add: flags["constraint-add"], remove: flags["constraint-rm"] };
  const removedPreferences = flags["placement-pref-rm"]?.map(descriptorOf);
  const preferences = { add: flags["placement-pref-add"], remove: removedPreferences };
  const edited = undefinedIfEmpty({
    Constraints: ifEdited(constraints, (edit) => editSet(before.Constraints, edit)),
    // Order matters: tasks are spread over the first preference, then the next.
    Preferences: ifEdited(preferences, ({ add = [], remove = [] }) => [
      ...(before.Preferences ?? []).filter(
        (preference) => !remove.includes(descriptorOf(preference)),
      ),
      ...add,
    ]),
    MaxReplicas: flags["replicas-max-per-node"],
  });
  return edited && { ...before, ...edited };
}

function descriptorOf({ Spread: spread }: NonNullable<Placement["Preferences"]>[number]): string {
  return spread?.SpreadDescriptor ?? "";
}

function editedEndpoint(before: EndpointSpec, flags: UpdateFlags): EndpointSpec | undefined {
  const mode = flags["endpoint-mode"];
  const { "publish-add": added, "publish-rm": removed } = flags;
  const edited = undefinedIfEmpty({
    Mode: mode === undefined ? undefined : endpointMode(mode),
    Ports:
      added === undefined && removed === undefined
        ? undefined
        : editedPorts(before.Ports ?? [], added ?? [], removed ?? []),
  });
  return edited && { ...before, ...edited };
}

/** Ports are removed by target port, protocol and publish mode; a duplicate is not added. */
function editedPorts(
  before: readonly EndpointPortConfig[],
  added: readonly EndpointPortConfig[],
  removed: readonly EndpointPortConfig[],
): EndpointPortConfig[] {
  const removedKeys = new Set(removed.map(targetKey));
  const kept = before.filter((port) => !removedKeys.has(targetKey(port)));
  return editByKey(kept, publishedKey, { add: added }).toSorted((a, b) =>
    publishedKey(a) < publishedKey(b) ? -1 : 1,
  );
}

function targetKey({ TargetPort, Protocol, PublishMode = "ingress" }: EndpointPortConfig): string {
  return `${portKey(TargetPort, Protocol)}/${PublishMode}`;
}

function publishedKey(port: EndpointPortConfig): string {
  return `${port.PublishedPort ?? 0}:${targetKey(port)}`;
}
