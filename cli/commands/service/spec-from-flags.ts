/** Converts the flags of `service create` to a service spec; the daemon fills in the defaults. */
import type { ContainerSpec, HealthConfig } from "../../../shared/docker-api/container-spec.js";
import type { EveryField } from "../../../shared/docker-api/schema.js";
import type {
  RollbackConfig,
  ServiceMode,
  ServiceSpec,
  UpdateConfig,
} from "../../../shared/docker-api/service-spec.js";
import type {
  Placement,
  ResourceRequirements,
  RestartPolicy,
  TaskSpec,
} from "../../../shared/docker-api/task-spec.js";
import { UsageError } from "../../errors.js";
import { capabilities } from "../../flags/container-values.js";
import type { FlagValues } from "../../flags/flag.js";
import { toMap } from "../../flags/key-values.js";
import { withRoutes } from "../../flags/routes.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import type { CreateFlags } from "./create-flags.js";
import type { HEALTH_FLAGS, SHARED_FLAGS } from "./shared-flags.js";
import { rollbackConfigFrom, updateConfigFrom } from "./update-config.js";

export interface ContainerCommand {
  readonly image: string;
  readonly args: readonly string[];
  /** Environment variables of `--env` and `--env-file`. */
  readonly variables: string[];
}

/** @throws UsageError for conflicting flags */
export function specFromFlags(flags: CreateFlags, command: ContainerCommand): ServiceSpec {
  const mode = serviceMode(flags);
  const updates: { UpdateConfig?: UpdateConfig; RollbackConfig?: RollbackConfig } = omitUndefined({
    UpdateConfig: updateConfigFrom(flags, undefined),
    RollbackConfig: rollbackConfigFrom(flags, undefined),
  });
  const isJob = mode.ReplicatedJob !== undefined || mode.GlobalJob !== undefined;
  if (isJob && Object.keys(updates).length > 0) {
    throw new UsageError("update and rollback configuration is not supported for jobs");
  }
  return {
    ...omitUndefined({
      Name: flags.name,
      Labels: withRoutes(flags.label && toMap(flags.label), flags.route),
    }),
    TaskTemplate: taskSpec(flags, command),
    Mode: mode,
    ...updates,
    EndpointSpec: {
      Mode: endpointMode(flags["endpoint-mode"] ?? "vip"),
      ...omitUndefined({ Ports: flags.publish }),
    },
  };
}

/** The value is not checked here, because the daemon's error lists the valid values. */
export function endpointMode(input: string): "vip" | "dnsrr" {
  return input.toLowerCase() as "vip" | "dnsrr";
}

function serviceMode(flags: CreateFlags): ServiceMode {
  const { mode = "replicated", replicas } = flags;
  const concurrent = flags["max-concurrent"];
  if (mode !== "replicated-job" && concurrent !== undefined) {
    throw new UsageError("max-concurrent can only be used with replicated-job mode");
  }
  switch (mode) {
    case "replicated":
      return { Replicated: omitUndefined({ Replicas: replicas }) };
    case "replicated-job":
      return {
        ReplicatedJob: omitUndefined({
          MaxConcurrent: concurrent ?? replicas,
          TotalCompletions: replicas,
        }),
      };
    case "global":
    case "global-job":
      if (replicas !== undefined || (flags["replicas-max-per-node"] ?? 0) > 0) {
        const name = replicas === undefined ? "replicas-max-per-node" : "replicas";
        throw new UsageError(`${name} can only be used with replicated or replicated-job mode`);
      }
      return mode === "global" ? { Global: {} } : { GlobalJob: {} };
    default:
      throw new UsageError(
        `unknown mode: ${mode} (use replicated, global, replicated-job or global-job)`,
      );
  }
}

function taskSpec(flags: CreateFlags, command: ContainerCommand): TaskSpec {
  return omitUndefined({
    ContainerSpec: containerSpec(flags, command),
    Resources: resources(flags),
    RestartPolicy: restartPolicyFrom(flags),
    Placement: placement(flags),
    Networks: flags.network,
    LogDriver: logDriverFrom(flags),
  } satisfies EveryField<
    TaskSpec,
    "ForceUpdate" | "NetworkAttachmentSpec" | "PluginSpec" | "Runtime"
  >);
}

function containerSpec(flags: CreateFlags, command: ContainerCommand): ContainerSpec {
  const { add, drop } = capabilities(flags["cap-add"] ?? [], flags["cap-drop"] ?? []);
  const credentials = flags["credential-spec"];
  return omitUndefined({
    Image: command.image,
    Args: command.args.length === 0 ? undefined : [...command.args],
    Command: flags.entrypoint,
    Env: command.variables.length === 0 ? undefined : command.variables,
    Hostname: flags.hostname,
    Labels: flags["container-label"] && toMap(flags["container-label"]),
    Dir: flags.workdir,
    User: flags.user,
    Groups: flags.group,
    StopSignal: flags["stop-signal"],
    TTY: flags.tty,
    ReadOnly: flags["read-only"],
    Init: flags.init,
    Mounts: flags.mount,
    DNSConfig: undefinedIfEmpty({
      Nameservers: flags.dns,
      Search: flags["dns-search"],
      Options: flags["dns-option"],
    }),
    Hosts: flags.host,
    StopGracePeriod: flags["stop-grace-period"],
    Healthcheck: healthConfig(flags),
    Isolation: flags.isolation as ContainerSpec["Isolation"] | undefined,
    Sysctls: flags.sysctl && toMap(flags.sysctl),
    CapabilityAdd: add.length === 0 ? undefined : add,
    CapabilityDrop: drop.length === 0 ? undefined : drop,
    Ulimits: flags.ulimit && lastByName(flags.ulimit),
    OomScoreAdj: flags["oom-score-adj"],
    Privileges: credentials && { CredentialSpec: credentials },
  } satisfies EveryField<ContainerSpec, "Configs" | "OpenStdin" | "Secrets">);
}

function healthConfig(flags: FlagValues<typeof HEALTH_FLAGS>): HealthConfig | undefined {
  const command = flags["health-cmd"];
  const config = undefinedIfEmpty({
    Test: command === undefined || command === "" ? undefined : ["CMD-SHELL", command],
    Interval: flags["health-interval"],
    Timeout: flags["health-timeout"],
    Retries: flags["health-retries"],
    StartPeriod: flags["health-start-period"],
    StartInterval: flags["health-start-interval"],
  });
  if (flags["no-healthcheck"] !== true) return config;
  if (config !== undefined)
    throw new UsageError("--no-healthcheck conflicts with --health-* options");
  return { Test: ["NONE"] };
}

function resources(flags: CreateFlags): ResourceRequirements | undefined {
  return undefinedIfEmpty({
    Limits: undefinedIfEmpty({
      NanoCPUs: flags["limit-cpu"],
      MemoryBytes: flags["limit-memory"],
      Pids: flags["limit-pids"],
    }),
    Reservations: undefinedIfEmpty({
      NanoCPUs: flags["reserve-cpu"],
      MemoryBytes: flags["reserve-memory"],
      GenericResources: flags["generic-resource"],
    }),
  });
}

export function restartPolicyFrom(
  flags: FlagValues<typeof SHARED_FLAGS>,
): RestartPolicy | undefined {
  return undefinedIfEmpty({
    // The daemon validates the value, and lists the valid values in its error.
    Condition: flags["restart-condition"] as RestartPolicy["Condition"] | undefined,
    Delay: flags["restart-delay"],
    MaxAttempts: flags["restart-max-attempts"],
    Window: flags["restart-window"],
  });
}

function placement(flags: CreateFlags): Placement | undefined {
  return undefinedIfEmpty({
    Constraints: flags.constraint,
    Preferences: flags["placement-pref"],
    MaxReplicas: flags["replicas-max-per-node"],
  });
}

function lastByName<T extends { readonly Name: string }>(limits: readonly T[]): T[] {
  const byName = new Map(limits.map((limit) => [limit.Name, limit]));
  return [...byName.values()].toSorted((a, b) => (a.Name < b.Name ? -1 : 1));
}

/** Unlike Docker's CLI, which drops them, options alone apply to the present or the default driver. */
export function logDriverFrom(
  { "log-driver": driver, "log-opt": options }: Pick<CreateFlags, "log-driver" | "log-opt">,
  present?: TaskSpec["LogDriver"],
): TaskSpec["LogDriver"] {
  if (!driver && options === undefined) return undefined;
  return omitUndefined({ Name: driver || present?.Name, Options: toMap(options ?? []) });
}
