/**
 * Converts a task's spec to the body of the engine's `POST /containers/create`: a pure function. It
 * contains every difference between the two formats; fields with the same name are passed
 * unchanged, including unknown ones.
 */
import { SECOND_NS } from "../../../shared/core/time.js";
import type { ContainerSpec, Privileges } from "../../../shared/docker-api/container-spec.js";
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { EveryField } from "../../../shared/docker-api/schema.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { containerOptions, targetAndOptions } from "../../../shared/model/container-options.js";
import { containerImageName } from "../../../shared/model/image-name.js";
import { PREDEFINED_NETWORKS } from "../../../shared/model/network.js";
import { isOneOff } from "../../../shared/model/one-off.js";
import { portKey } from "../../../shared/model/port-key.js";
import type { HostPortConfig } from "../../../shared/model/revision.js";
import { isFileVolumeName } from "../../../shared/model/volumes/file-volumes.js";
import {
  isReservedVolumeName,
  localVolumes,
  VOLUME_COPY_LABEL,
  VOLUME_SLOT_LABEL,
} from "../../../shared/model/volumes/local-volumes.js";
import {
  fillEnvironment,
  fillPlaceholders,
  type PlaceholderValues,
} from "../../../shared/template/core/placeholders.js";
import {
  SECRET_VARIABLES_LABEL,
  secretVariables,
} from "../../../shared/template/core/secret-variables.js";
import { genericEnvironment } from "../core/generic-environment.js";
import { type OwnAddresses, ownNames } from "../core/own-names.js";
import type { Confinement } from "./confiner.js";
import type { FileMount } from "./file-mounts.js";
import { engineSecurityOptions, optionFields, type TaskDevices } from "./option-config.js";
import { derivedCopyId } from "./volume-ids.js";

export type ContainerConfig = Readonly<Record<string, unknown>>;

export interface ContainerConfigInput extends TaskDevices {
  readonly spec: TaskSpec;
  readonly hostPorts: readonly EndpointPortConfig[];
  readonly values: PlaceholderValues;
  /** System labels: they override the user's. */
  readonly labels: Readonly<Record<string, string>>;
  /** Secrets and configs. */
  readonly files?: readonly FileMount[];
  /** What to mount in place of a path in the spec. */
  readonly sockets?: ReadonlyMap<string, string>;
  /** Set if the task is on cluster networks. */
  readonly network?: ConfiguredNetwork;
  readonly confinement?: Confinement | undefined;
}

/** The part of the body that connects a container to cluster networks. */
export interface ConfiguredNetwork {
  /** Docker's `NetworkMode`: the first network. */
  readonly mode: string;
  /** Path of the file that is mounted as `/etc/resolv.conf`. */
  readonly resolvConf: string;
  /** These serve programs that ask the engine's resolver, 127.0.0.11, before it is redirected. */
  readonly nameservers: readonly string[];
  readonly attachments?: readonly OwnAddresses[];
  /** Top-level fields, outside `HostConfig`. */
  readonly endpoints: ContainerConfig;
}

/** The fields that become part of `HostConfig`. Secrets and configs are mounted as `files`. */
type HostField =
  | `Capability${"Add" | "Drop"}`
  | ("Configs" | "DNSConfig" | "Groups" | "Hosts" | "Init" | "Isolation" | "Mounts")
  | ("OomScoreAdj" | "Privileges" | "ReadOnly" | "Secrets" | "Sysctls" | "Ulimits");

/** @throws InvalidArgumentError for an invalid placeholder. */
export function containerConfig(input: ContainerConfigInput): ContainerConfig {
  const { spec, values, hostPorts } = input;
  const container = spec.ContainerSpec ?? {};
  const command = nonEmpty(container.Command);
  const byField = {
    Image: { Image: container.Image && containerImageName(container.Image) },
    // A command replaces the image's entrypoint and arguments; arguments alone replace only the
    // arguments. An empty word removes the entrypoint alone.
    Command: { Entrypoint: command?.filter((word) => word !== "" || command.length > 1) },
    Args: { Cmd: nonEmpty(container.Args) },
    Env: { Env: environment(input, container) },
    Dir: { WorkingDir: container.Dir },
    User: { User: container.User },
    Hostname: { Hostname: fillPlaceholders(container.Hostname ?? "", values) || undefined },
    Labels: {
      Labels: { ...container.Labels, ...secretVariablesLabel(container), ...input.labels },
    },
    TTY: { Tty: container.TTY },
    // The end of a client's input reaches the program only with `StdinOnce`.
    OpenStdin: { OpenStdin: container.OpenStdin, StdinOnce: isOneOff(container) || undefined },
    StopSignal: { StopSignal: container.StopSignal },
    StopGracePeriod: { StopTimeout: stopTimeoutSeconds(container) },
    Healthcheck: { Healthcheck: container.Healthcheck },
  } satisfies EveryField<ContainerSpec, HostField>;
  return compact({
    ...(Object.assign({}, ...Object.values(byField)) as ContainerConfig),
    ExposedPorts: hostPorts.length === 0 ? undefined : exposedPorts(hostPorts),
    // dockerode sends the platform as a parameter of the query.
    platform: containerOptions(container).platform,
    HostConfig: hostConfig(input, container),
    ...input.network?.endpoints,
  });
}

/** As in Docker, the variables for generic resources come last and override the spec's. */
function environment(
  { generics = [], values }: ContainerConfigInput,
  { Env: env }: ContainerSpec,
): readonly string[] | undefined {
  const filled = env?.map((entry) => fillEnvironment(entry, values));
  return generics.length === 0 ? filled : [...(filled ?? []), ...genericEnvironment(generics)];
}

/** The API hides these variables in an inspection. A worker does so too, although it has no state of the cluster. */
function secretVariablesLabel(container: ContainerSpec): Record<string, string> {
  const names = secretVariables(container);
  return names.length === 0 ? {} : { [SECRET_VARIABLES_LABEL]: names.join("=") };
}

function hostConfig(
  input: ContainerConfigInput,
  container: Pick<ContainerSpec, HostField>,
): ContainerConfig {
  const { spec, values, hostPorts, network, files = [], confinement = {} } = input;
  const [attachment] = spec.Networks ?? [];
  const isEngines = PREDEFINED_NETWORKS.includes(attachment?.Target ?? "");
  const options = containerOptions(spec.ContainerSpec);
  const selinux = new Map(options.selinux?.map(targetAndOptions));
  const mounts: ContainerConfig[] = [];
  const binds: string[] = [];
  for (const given of container.Mounts ?? []) {
    const socket = input.sockets?.get(given.Source ?? "");
    const mount = socket === undefined ? given : { ...given, Source: socket };
    const label = mount.Type === "bind" ? selinux.get(mount.Target ?? "") : undefined;
    if (label === undefined) mounts.push(filledMount(mount, values));
    else binds.push(fillPlaceholders(relabelledBind(mount, label), values));
  }
  return compact({
    ...resources(spec, confinement),
    ...optionFields(options, input),
    Binds: nonEmpty(binds),
    Mounts: nonEmpty([...mounts, ...files.map(fileMount), ...namesMount(network)]),
    PortBindings: hostPorts.length === 0 ? undefined : portBindings(hostPorts),
    NetworkMode: network?.mode ?? (isEngines ? attachment?.Target : undefined),
    Dns: nonEmpty(network?.nameservers ?? container.DNSConfig?.Nameservers),
    ...(network === undefined && {
      DnsSearch: nonEmpty(container.DNSConfig?.Search),
      DnsOptions: nonEmpty(container.DNSConfig?.Options),
    }),
    ExtraHosts: nonEmpty(
      extraHosts([...(container.Hosts ?? []), ...ownNames(spec, network?.attachments ?? [])]),
    ),
    GroupAdd: nonEmpty(container.Groups),
    ReadonlyRootfs: container.ReadOnly,
    Init: container.Init,
    Isolation: container.Isolation,
    Sysctls: container.Sysctls,
    CapAdd: nonEmpty(container.CapabilityAdd),
    CapDrop: nonEmpty(container.CapabilityDrop),
    Ulimits: nonEmpty(container.Ulimits),
    OomScoreAdj: nonZero(container.OomScoreAdj) ?? confinement.oomScore,
    SecurityOpt: nonEmpty([
      ...securityOptions(container.Privileges ?? {}),
      ...engineSecurityOptions(options),
    ]),
    LogConfig: logConfig(spec),
    // The orchestrator restarts tasks; the engine must not do it as well.
    RestartPolicy: { Name: "no" },
  });
}

/** Only the engine's older notation of mounts has the options of SELinux. */
function relabelledBind(
  { Source = "", Target = "", ReadOnly, BindOptions }: Mount,
  label: string,
): string {
  const options = [ReadOnly === true ? "ro" : "rw", label];
  if (BindOptions?.Propagation !== undefined) options.push(BindOptions.Propagation);
  return `${Source}:${Target}:${options.join()}`;
}

/** Options without a name are for the engine's default driver. */
function logConfig({ LogDriver: driver = {} }: TaskSpec): ContainerConfig | undefined {
  const { Name: name = "", Options: options = {} } = driver;
  if (name === "" && Object.keys(options).length === 0) return undefined;
  return { Type: name, Config: options };
}

function fileMount({ source, target }: FileMount): ContainerConfig {
  return { Type: "bind", Source: source, Target: target, ReadOnly: true };
}

/** Mounts Skep's resolv.conf. Otherwise the engine would generate one with its own resolver. */
function namesMount(network: ConfiguredNetwork | undefined): ContainerConfig[] {
  if (network === undefined) return [];
  return [fileMount({ source: network.resolvConf, target: "/etc/resolv.conf" })];
}

/**
 * Reservations are for the scheduler only, as in Docker: an engine rejects those above the limit or
 * below 6 MB.
 */
function resources({ Resources }: TaskSpec, confinement: Confinement): ContainerConfig {
  const { Limits, SwapBytes, MemorySwappiness } = Resources ?? {};
  return {
    NanoCpus: nonZero(Limits?.NanoCPUs),
    Memory: nonZero(Limits?.MemoryBytes),
    // The engine's value includes memory; -1 is no limit.
    MemorySwap:
      SwapBytes === undefined || SwapBytes < 0
        ? SwapBytes
        : SwapBytes + (Limits?.MemoryBytes ?? 0) || undefined,
    MemorySwappiness,
    PidsLimit: nonZero(Limits?.Pids) ?? confinement.pids,
    CgroupParent: confinement.cgroupParent,
  };
}

function stopTimeoutSeconds({ StopGracePeriod }: ContainerSpec): number | undefined {
  if (StopGracePeriod === undefined) return undefined;
  return Math.ceil(StopGracePeriod / SECOND_NS);
}

/** As in Docker, placeholders are expanded in names and paths, not in the other mount options. */
function filledMount(mount: Mount, values: PlaceholderValues): ContainerConfig {
  const volume = withMarks(mount, values);
  const driver = volume?.DriverConfig;
  return compact({
    ...mount,
    Source: filledSource(mount, values),
    Target: mount.Target === undefined ? undefined : fillPlaceholders(mount.Target, values),
    VolumeOptions:
      volume === undefined
        ? undefined
        : compact({
            ...volume,
            Labels: filledMap(volume.Labels, values),
            DriverConfig:
              driver === undefined
                ? undefined
                : compact({ ...driver, Options: filledMap(driver.Options, values) }),
          }),
  });
}

/** Managers check a client's role against the name as it is written. @throws InvalidArgumentError */
function filledSource({ Source, Type }: Mount, values: PlaceholderValues): string | undefined {
  if (Source === undefined) return undefined;
  const name = fillPlaceholders(Source, values);
  if (Type === "volume" && isReservedVolumeName(name) && !isReservedVolumeName(Source))
    throw new InvalidArgumentError(
      `placeholders cannot name ${name}, a copy that Skep has set aside`,
    );
  if (Type === "volume" && isFileVolumeName(name) && !isFileVolumeName(Source))
    throw new InvalidArgumentError(`placeholders cannot name ${name}, the volume of a single file`);
  return name;
}

/** The engine labels the volume if it creates it, and ignores the labels otherwise. */
function withMarks(
  mount: Mount,
  { Node, Service, Task }: PlaceholderValues,
): Mount["VolumeOptions"] {
  const { VolumeOptions: volume } = mount;
  const [name] = localVolumes({ ContainerSpec: { Mounts: [mount] } });
  if (name === undefined) return volume;
  const isGlobal = Task.Slot === Node.ID;
  const labels = {
    ...volume?.Labels,
    [VOLUME_COPY_LABEL]: derivedCopyId(Task.ID, name),
    ...(!isGlobal && { [VOLUME_SLOT_LABEL]: `${Service.Name}.${Task.Slot}` }),
  };
  return { ...volume, Labels: labels };
}

function filledMap(
  map: Readonly<Record<string, string>> | undefined,
  values: PlaceholderValues,
): Record<string, string> | undefined {
  if (map === undefined) return undefined;
  const filled = Object.entries(map).map(([key, text]) => [key, fillPlaceholders(text, values)]);
  return Object.fromEntries(filled) as Record<string, string>;
}

/** Converts `address name name…`, the format of /etc/hosts, to one `name:address` per name. */
function extraHosts(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const [address = "", ...names] = line.trim().split(/\s+/);
    return names.map((name) => `${name}:${address}`);
  });
}

function securityOptions(privileges: Privileges): string[] {
  const { SELinuxContext: selinux, Seccomp: seccomp, AppArmor, CredentialSpec } = privileges;
  const options: string[] = [];
  if (selinux?.Disable === true) options.push("label=disable");
  for (const part of ["User", "Role", "Type", "Level"] as const) {
    const value = selinux?.[part] ?? "";
    if (value !== "") options.push(`label=${part.toLowerCase()}:${value}`);
  }
  if (seccomp?.Mode === "unconfined") options.push("seccomp=unconfined");
  // The API carries the profile as base64 (a Go byte slice); the engine expects plain text.
  if (seccomp?.Mode === "custom") options.push(`seccomp=${fromBase64(seccomp.Profile ?? "")}`);
  if (AppArmor?.Mode === "disabled") options.push("apparmor=unconfined");
  if (privileges.NoNewPrivileges === true) options.push("no-new-privileges=true");
  if (CredentialSpec?.File !== undefined && CredentialSpec.File !== "") {
    options.push(`credentialspec=file://${CredentialSpec.File}`);
  }
  if (CredentialSpec?.Registry !== undefined && CredentialSpec.Registry !== "") {
    options.push(`credentialspec=registry://${CredentialSpec.Registry}`);
  }
  if (CredentialSpec?.Config !== undefined && CredentialSpec.Config !== "") {
    options.push(`credentialspec=config://${CredentialSpec.Config}`);
  }
  return options;
}

function fromBase64(text: string): string {
  return Buffer.from(text, "base64").toString("utf8");
}

function exposedPorts(ports: readonly EndpointPortConfig[]): ContainerConfig {
  return Object.fromEntries(ports.map((port) => [portKey(port.TargetPort, port.Protocol), {}]));
}

/** The engine chooses a number for a port that has none. */
function portBindings(ports: readonly HostPortConfig[]): ContainerConfig {
  const bindings: Record<string, { HostPort: string; HostIp?: string }[]> = {};
  for (const { HostAddresses, Protocol, PublishedPort = 0, TargetPort } of ports) {
    const hostPort = PublishedPort === 0 ? "" : String(PublishedPort);
    const bound = HostAddresses?.map((address) => ({ HostIp: address, HostPort: hostPort })) ?? [
      { HostPort: hostPort },
    ];
    (bindings[portKey(TargetPort, Protocol)] ??= []).push(...bound);
  }
  return bindings;
}

function nonEmpty<T>(list: readonly T[] | undefined): readonly T[] | undefined {
  return list === undefined || list.length === 0 ? undefined : list;
}

/** Zero means no limit in the spec; the engine expects the field to be absent. */
function nonZero(amount: number | undefined): number | undefined {
  return amount === 0 ? undefined : amount;
}

function compact(config: ContainerConfig): ContainerConfig {
  return Object.fromEntries(
    Object.entries(config).filter(([, value]) => value !== undefined && value !== ""),
  );
}
