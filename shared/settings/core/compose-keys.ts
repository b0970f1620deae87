/** The key of a Compose file for each field of a service's spec. Plans and errors of deployments use these words. */
import type { ClusterError } from "../../errors/cluster-error.js";
import { InvalidFieldError } from "../../errors/invalid-field.js";
import { type LabelPlace, VOLUME } from "../../model/settings/setting.js";
import { settingOf } from "./find-setting.js";

export interface ComposeKey {
  /** A field of a list's entries has its key within the entry. */
  readonly key: string;
  readonly unit?: "bytes" | "cpus" | "duration" | "octal";
  /** Another key that sets the same field. */
  readonly alternative?: string;
  /** The default is not 0, so a plan must not show 0 as if the key were removed. */
  readonly showsZero?: true;
}

type Row = readonly [path: string, key: ComposeKey];

export const CONTAINER = "TaskTemplate.ContainerSpec";

const FILE_KEYS = {
  "File.Name": "target",
  "File.UID": "uid",
  "File.GID": "gid",
  "File.Mode": { key: "mode", unit: "octal" },
} as const;
const NETWORK_KEYS = { Target: "name", Aliases: "aliases", DriverOpts: "driver_opts" };

const KEYS: ReadonlyMap<string, ComposeKey> = new Map([
  ...rows("", {
    Name: "name",
    Labels: "deploy.labels",
    Mode: "deploy.mode",
    Networks: "networks",
    UpdateConfig: "deploy.update_config",
    RollbackConfig: "deploy.rollback_config",
    "EndpointSpec.Mode": "deploy.endpoint_mode",
    "EndpointSpec.Ports": "ports",
  }),
  ...rows("Mode.", {
    Global: "deploy.mode",
    GlobalJob: "deploy.mode",
    "Replicated.Replicas": { key: "deploy.replicas", alternative: "scale" },
    "ReplicatedJob.MaxConcurrent": "deploy.replicas",
    "ReplicatedJob.TotalCompletions": "deploy.replicas",
  }),
  ...updateRows("UpdateConfig.", "deploy.update_config"),
  ...updateRows("RollbackConfig.", "deploy.rollback_config"),
  ...rows("EndpointSpec.Ports.", {
    Name: "name",
    Protocol: "protocol",
    TargetPort: "target",
    PublishedPort: "published",
    PublishMode: "mode",
  }),
  ...rows("Networks.", NETWORK_KEYS),
  ...rows("TaskTemplate.Networks.", NETWORK_KEYS),
  ...rows("TaskTemplate.", {
    Networks: "networks",
    "LogDriver.Name": "logging.driver",
    "LogDriver.Options": "logging.options",
  }),
  ...rows("TaskTemplate.Resources.", {
    SwapBytes: { key: "memswap_limit", unit: "bytes" },
    MemorySwappiness: "mem_swappiness",
  }),
  ...rows("TaskTemplate.Resources.Limits.", {
    NanoCPUs: { key: "deploy.resources.limits.cpus", unit: "cpus", alternative: "cpus" },
    MemoryBytes: { key: "deploy.resources.limits.memory", unit: "bytes", alternative: "mem_limit" },
    Pids: { key: "deploy.resources.limits.pids", alternative: "pids_limit" },
  }),
  ...rows("TaskTemplate.Resources.Reservations.", {
    NanoCPUs: { key: "deploy.resources.reservations.cpus", unit: "cpus" },
    MemoryBytes: {
      key: "deploy.resources.reservations.memory",
      unit: "bytes",
      alternative: "mem_reservation",
    },
    Pids: "deploy.resources.reservations.pids",
    GenericResources: "deploy.resources.reservations.generic_resources",
    "GenericResources.DiscreteResourceSpec.Kind": "kind",
    "GenericResources.DiscreteResourceSpec.Value": "value",
    "GenericResources.NamedResourceSpec.Kind": "kind",
    "GenericResources.NamedResourceSpec.Value": "value",
  }),
  ...rows("TaskTemplate.RestartPolicy.", {
    Condition: { key: "deploy.restart_policy.condition", alternative: "restart" },
    Delay: { key: "deploy.restart_policy.delay", unit: "duration", showsZero: true },
    MaxAttempts: { key: "deploy.restart_policy.max_attempts", alternative: "restart" },
    Window: { key: "deploy.restart_policy.window", unit: "duration" },
  }),
  ...rows("TaskTemplate.Placement.", {
    Constraints: "deploy.placement.constraints",
    MaxReplicas: "deploy.placement.max_replicas_per_node",
    Preferences: "deploy.placement.preferences",
    "Preferences.Spread.SpreadDescriptor": "spread",
  }),
  ...rows(`${CONTAINER}.`, {
    Args: "command",
    CapabilityAdd: "cap_add",
    CapabilityDrop: "cap_drop",
    Command: "entrypoint",
    Configs: "configs",
    Dir: "working_dir",
    "DNSConfig.Nameservers": "dns",
    "DNSConfig.Options": "dns_opt",
    "DNSConfig.Search": "dns_search",
    Env: { key: "environment", alternative: "env_file" },
    Groups: "group_add",
    Hostname: "hostname",
    Hosts: "extra_hosts",
    Image: "image",
    Init: "init",
    Isolation: "isolation",
    Labels: "labels",
    Mounts: "volumes",
    OomScoreAdj: "oom_score_adj",
    OpenStdin: "stdin_open",
    ReadOnly: "read_only",
    Secrets: "secrets",
    StopGracePeriod: { key: "stop_grace_period", unit: "duration", showsZero: true },
    StopSignal: "stop_signal",
    Sysctls: "sysctls",
    TTY: "tty",
    Ulimits: "ulimits",
    User: "user",
  }),
  ...rows(`${CONTAINER}.Healthcheck.`, {
    Test: "healthcheck.test",
    Interval: { key: "healthcheck.interval", unit: "duration" },
    Timeout: { key: "healthcheck.timeout", unit: "duration" },
    Retries: "healthcheck.retries",
    StartPeriod: { key: "healthcheck.start_period", unit: "duration" },
    StartInterval: { key: "healthcheck.start_interval", unit: "duration" },
  }),
  ...rows(`${CONTAINER}.Privileges.`, {
    "AppArmor.Mode": "security_opt.apparmor",
    "CredentialSpec.Config": "credential_spec.config",
    "CredentialSpec.File": "credential_spec.file",
    "CredentialSpec.Registry": "credential_spec.registry",
    NoNewPrivileges: "security_opt.no-new-privileges",
    "Seccomp.Mode": "security_opt.seccomp",
    "Seccomp.Profile": "security_opt.seccomp",
    "SELinuxContext.Disable": "security_opt.label.disable",
    "SELinuxContext.Level": "security_opt.label.level",
    "SELinuxContext.Role": "security_opt.label.role",
    "SELinuxContext.Type": "security_opt.label.type",
    "SELinuxContext.User": "security_opt.label.user",
  }),
  ...rows(`${CONTAINER}.Mounts.`, {
    Type: "type",
    Source: "source",
    Target: "target",
    ReadOnly: "read_only",
    Consistency: "consistency",
    "BindOptions.CreateMountpoint": "bind.create_host_path",
    "BindOptions.NonRecursive": "bind.recursive.disabled",
    "BindOptions.Propagation": "bind.propagation",
    "BindOptions.ReadOnlyForceRecursive": "bind.recursive.readonly",
    "BindOptions.ReadOnlyNonRecursive": "bind.recursive.writable",
    "ImageOptions.Subpath": "image.subpath",
    "TmpfsOptions.Mode": { key: "tmpfs.mode", unit: "octal" },
    "TmpfsOptions.Options": "tmpfs.options",
    "TmpfsOptions.SizeBytes": { key: "tmpfs.size", unit: "bytes" },
    "VolumeOptions.DriverConfig.Name": "driver",
    "VolumeOptions.DriverConfig.Options": "driver_opts",
    "VolumeOptions.Labels": "labels",
    "VolumeOptions.Labels.skep.shared": "x-shared",
    "VolumeOptions.NoCopy": "volume.nocopy",
    "VolumeOptions.Subpath": "volume.subpath",
  }),
  ...rows(`${CONTAINER}.Secrets.`, { ...FILE_KEYS, SecretName: "source" }),
  ...rows(`${CONTAINER}.Configs.`, { ...FILE_KEYS, ConfigName: "source" }),
  ...rows(`${CONTAINER}.Ulimits.`, { Name: "name", Soft: "soft", Hard: "hard" }),
  ...rows("Labels.", { "skep.publish.address": "ports.host_ip" }),
]);

const MAP_ENTRY = /^(.*?\b(?:Labels|Options|DriverOpts|Sysctls))\.(.*)$/s;
const LABEL_PLACES = new Map<string, LabelPlace>([
  ["Labels", "service"],
  [`${CONTAINER}.Labels`, "container"],
]);

/**
 * @param path without the indexes of lists, such as `TaskTemplate.ContainerSpec.Healthcheck.Interval`
 * @returns undefined for a field that no Compose file sets
 */
export function composeKeyOf(path: string): ComposeKey | undefined {
  if (KEYS.has(path)) return KEYS.get(path);
  const [, mapPath = "", name = ""] = MAP_ENTRY.exec(path) ?? [];
  const map = KEYS.get(mapPath);
  if (map === undefined) return undefined;
  return keyOfSetting(name, LABEL_PLACES.get(mapPath)) ?? { key: `${map.key}.${name}` };
}

/** The message of an error about a spec, for the author of its Compose file. */
export function inComposeWords(error: ClusterError): string {
  if (!(error instanceof InvalidFieldError)) return error.message;
  const found = composeKeyOf(error.field);
  if (found === undefined) return error.reason;
  const alternative = found.alternative === undefined ? "" : ` (or ${found.alternative})`;
  return `${found.key}${alternative}: ${error.reason}`;
}

function keyOfSetting(label: string, place: LabelPlace | undefined): ComposeKey | undefined {
  const setting = settingOf(label);
  if (setting?.key === undefined || setting.heading.place !== place) return undefined;
  const { compose, labelPrefix, main } = setting.heading;
  if (compose === undefined)
    return { key: setting.key, ...(setting.syntax.notation === "bytes" && { unit: "bytes" }) };
  const key = setting.id === main ? compose.key : `${compose.key}.${setting.key}`;
  switch (compose.section) {
    case "service":
      return { key };
    case "update":
      return { key: `deploy.update_config.${key}` };
    case "volume": {
      const volume = label.slice(labelPrefix.indexOf(VOLUME), label.lastIndexOf("."));
      return { key: `volumes.${volume}.${key}` };
    }
  }
}

function rows(prefix: string, keys: Readonly<Record<string, ComposeKey | string>>): Row[] {
  return Object.entries(keys).map(([field, key]) => [
    prefix + field,
    typeof key === "string" ? { key } : key,
  ]);
}

function updateRows(prefix: string, section: string): Row[] {
  return rows(prefix, {
    Parallelism: { key: `${section}.parallelism`, showsZero: true },
    Delay: { key: `${section}.delay`, unit: "duration" },
    Monitor: { key: `${section}.monitor`, unit: "duration" },
    MaxFailureRatio: `${section}.max_failure_ratio`,
    Order: `${section}.order`,
    FailureAction: `${section}.failure_action`,
  });
}
