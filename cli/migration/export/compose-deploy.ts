/** The `deploy` section of a service in a stack file. */
import { goDuration, SECOND_NS } from "../../../shared/core/time.js";
import type {
  ServiceMode,
  ServiceSpec,
  UpdateConfig,
} from "../../../shared/docker-api/service-spec.js";
import type {
  Placement,
  ResourceRequirements,
  RestartPolicy,
} from "../../../shared/docker-api/task-spec.js";
import { NANO_CPUS_PER_CPU } from "../../../shared/model/resources.js";
import { IMAGE_LABEL, STACK_LABEL } from "../../../shared/model/stack.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import type { ComposeSection } from "./compose-volumes.js";

const DEFAULT_DELAY_NS = 5 * SECOND_NS;
const DEFAULT_MONITOR_NS = 5 * SECOND_NS;

export function composeDeploy(spec: ServiceSpec): ComposeSection {
  const { TaskTemplate: task = {}, EndpointSpec: endpoint = {} } = spec;
  const { [STACK_LABEL]: _stack, [IMAGE_LABEL]: _image, ...labels } = spec.Labels ?? {};
  return omitUndefined({
    ...composeMode(spec.Mode ?? {}),
    labels: undefinedIfEmpty(labels),
    endpoint_mode: endpoint.Mode === "vip" ? undefined : endpoint.Mode,
    placement: task.Placement && composePlacement(task.Placement),
    resources: task.Resources && composeResources(task.Resources),
    restart_policy: task.RestartPolicy && composeRestartPolicy(task.RestartPolicy),
    update_config: spec.UpdateConfig && composeUpdate(spec.UpdateConfig),
    rollback_config: spec.RollbackConfig && composeUpdate(spec.RollbackConfig),
  });
}

function composeMode(mode: ServiceMode): ComposeSection {
  if (mode.Global !== undefined) return { mode: "global" };
  if (mode.GlobalJob !== undefined) return { mode: "global-job" };
  if (mode.ReplicatedJob !== undefined) {
    return { mode: "replicated-job", replicas: mode.ReplicatedJob.TotalCompletions ?? 1 };
  }
  const { Replicas: replicas = 1 } = mode.Replicated ?? {};
  return replicas === 1 ? {} : { replicas };
}

function composePlacement(placement: Placement): ComposeSection | undefined {
  const { Constraints: constraints = [], Preferences: preferences = [], MaxReplicas } = placement;
  return undefinedIfEmpty({
    constraints: constraints.length === 0 ? undefined : constraints,
    preferences:
      preferences.length === 0
        ? undefined
        : preferences.map(({ Spread: spread }) => ({ spread: spread?.SpreadDescriptor ?? "" })),
    max_replicas_per_node: MaxReplicas === 0 ? undefined : MaxReplicas,
  });
}

function composeResources({
  Limits: limits = {},
  Reservations: reserved = {},
}: ResourceRequirements): ComposeSection | undefined {
  const cpus = (nanoCpus = 0): string | undefined =>
    nanoCpus === 0 ? undefined : String(nanoCpus / NANO_CPUS_PER_CPU);
  const { GenericResources: generic = [] } = reserved;
  return undefinedIfEmpty({
    limits: undefinedIfEmpty({
      cpus: cpus(limits.NanoCPUs),
      memory: byteText(limits.MemoryBytes),
      pids: limits.Pids === 0 ? undefined : limits.Pids,
    }),
    reservations: undefinedIfEmpty({
      cpus: cpus(reserved.NanoCPUs),
      memory: byteText(reserved.MemoryBytes),
      generic_resources:
        generic.length === 0
          ? undefined
          : generic.map(({ DiscreteResourceSpec: resource = {} }) => ({
              discrete_resource_spec: { kind: resource.Kind, value: resource.Value },
            })),
    }),
  });
}

/** Writes a size in the largest unit that gives a whole number: `64M`. */
function byteText(bytes = 0): string | undefined {
  if (bytes === 0) return undefined;
  const units = ["", "K", "M", "G"];
  const power = units.findLastIndex((_unit, index) => bytes % 1024 ** index === 0);
  return `${bytes / 1024 ** power}${units[power] ?? ""}`;
}

function composeRestartPolicy(policy: RestartPolicy): ComposeSection | undefined {
  const { Condition: condition = "any", Delay: delayNs = DEFAULT_DELAY_NS } = policy;
  const { MaxAttempts: attempts = 0, Window: windowNs = 0 } = policy;
  return undefinedIfEmpty({
    condition: condition === "any" ? undefined : condition,
    delay: delayNs === DEFAULT_DELAY_NS ? undefined : goDuration(delayNs),
    max_attempts: attempts === 0 ? undefined : attempts,
    window: windowNs === 0 ? undefined : goDuration(windowNs),
  });
}

/** An absent parallelism means one task at a time, and 0 all at once. */
function composeUpdate(config: UpdateConfig): ComposeSection | undefined {
  const { Parallelism: parallelism = 0, Delay: delayNs = 0, Monitor: monitorNs = 0 } = config;
  const { FailureAction: action, MaxFailureRatio: ratio = 0, Order: order } = config;
  return undefinedIfEmpty({
    parallelism: parallelism === 1 ? undefined : parallelism,
    delay: delayNs === 0 ? undefined : goDuration(delayNs),
    failure_action: action === "pause" ? undefined : action,
    monitor: [0, DEFAULT_MONITOR_NS].includes(monitorNs) ? undefined : goDuration(monitorNs),
    max_failure_ratio: ratio === 0 ? undefined : ratio,
    order: order === "stop-first" ? undefined : order,
  });
}
