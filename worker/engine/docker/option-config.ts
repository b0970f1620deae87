/** Converts a task's container options and devices to fields of the engine's `HostConfig`. */
import { GPU, gpusAmong, isCdiName } from "../../../shared/model/cdi-devices.js";
import {
  type ContainerOptions,
  targetAndOptions,
} from "../../../shared/model/container-options.js";
import type { GenericShare } from "../../../shared/model/task.js";

type Fields = Readonly<Record<string, unknown>>;

/** Docker's CLI translates this option, which engines do not know. */
const UNMASKED = "systempaths=unconfined";

export interface TaskDevices {
  readonly generics?: readonly GenericShare[];
  /** The CDI devices of the host. */
  readonly hostDevices?: readonly string[];
}

/**
 * Returns the fields for the options, except `SecurityOpt` and `Binds`, to which the spec
 * contributes too.
 */
export function optionFields(options: ContainerOptions, task: TaskDevices): Fields {
  const { "shm-size": shmSize, "security-opt": security, tmpfs } = options;
  const paths = (options.devices ?? []).filter((device) => !isCdiName(device));
  const requests = deviceRequests(options, task);
  return {
    Privileged: options.privileged === undefined ? undefined : true,
    PidMode: options.pid,
    IpcMode: options.ipc,
    Runtime: options.runtime,
    ShmSize: shmSize === undefined ? undefined : Number(shmSize),
    Tmpfs: tmpfs && Object.fromEntries(tmpfs.map(targetAndOptions)),
    ...(paths.length > 0 && { Devices: paths.map(deviceMapping) }),
    ...(requests.length > 0 && { DeviceRequests: requests }),
    ...(security?.includes(UNMASKED) === true && { MaskedPaths: [], ReadonlyPaths: [] }),
  };
}

export function engineSecurityOptions(options: ContainerOptions): string[] {
  return (options["security-opt"] ?? []).filter((option) => option !== UNMASKED);
}

function deviceMapping(device: string): Fields {
  const [source, ...rest] = device.split(":");
  return {
    PathOnHost: source,
    PathInContainer: rest.find((part) => part.startsWith("/")) ?? source,
    CgroupPermissions: rest.find((part) => !part.startsWith("/")) ?? "rwm",
  };
}

/** A generic resource with a CDI name is that device. */
function deviceRequests(
  { devices = [], gpus }: ContainerOptions,
  { generics = [], hostDevices = [] }: TaskDevices,
): Fields[] {
  const reserved = generics.flatMap(({ names = [] }) => names);
  const shared = gpus === "all" ? gpusAmong(hostDevices) : [];
  const cdiNames = [...new Set([...devices, ...reserved, ...shared].filter(isCdiName))];
  const others = gpus === "reserved" ? generics.filter(({ kind }) => kind === GPU) : [];
  return [
    ...(cdiNames.length === 0 ? [] : [{ Driver: "cdi", DeviceIDs: cdiNames }]),
    ...others.flatMap(gpuRequest),
  ];
}

/** GPUs that the host has declared by UUID or by number are requested as by `docker run --gpus`. */
function gpuRequest({ count, names }: GenericShare): Fields[] {
  const ids = names?.filter((name) => !isCdiName(name));
  if (ids?.length === 0) return [];
  return [{ Capabilities: [[GPU]], ...(ids ? { DeviceIDs: ids } : { Count: count }) }];
}
