/**
 * What gives a task access to its host. Whoever may start such a task owns the host, and on a
 * manager the keys of the cluster, so only administrators may.
 */
import { KindGuard, type TSchema } from "@sinclair/typebox";

import type { ContainerSpec, Privileges } from "../../../shared/docker-api/container-spec.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { isZero } from "../../../shared/model/comparable-spec.js";
import { AGENT_MARKS } from "../../../shared/model/settings/marks.js";
import { valueForAdmins } from "../../../shared/model/settings/setting.js";
import { OPTION } from "../../../shared/model/settings/table/option.js";
import { isFileMount, isFileVolumeName } from "../../../shared/model/volumes/file-volumes.js";
import { isReservedVolumeName } from "../../../shared/model/volumes/local-volumes.js";

/** Capabilities that containers have without asking for them. */
const USUAL_CAPABILITIES: ReadonlySet<string> = new Set([
  "AUDIT_WRITE",
  "CHOWN",
  "DAC_OVERRIDE",
  "FOWNER",
  "FSETID",
  "KILL",
  "MKNOD",
  "NET_BIND_SERVICE",
  "NET_RAW",
  "SETFCAP",
  "SETGID",
  "SETPCAP",
  "SETUID",
  "SYS_CHROOT",
]);

/** Kinds of mounts whose content is the task's own, or an image's. */
const CONTAINED_MOUNTS: readonly string[] = ["volume", "tmpfs", "image"];

/** Docker's own log drivers. A plugin runs with the privileges that it has asked for. */
const LOG_DRIVERS =
  /^(?:|awslogs|fluentd|gcplogs|gelf|journald|json-file|local|none|splunk|syslog)$/;

/** @returns what gives access, as a phrase that follows "its tasks"; undefined if nothing does */
export function hostAccessOf(template: TaskSpec): string | undefined {
  const { ContainerSpec: container = {}, Networks: networks = [], Runtime: runtime } = template;
  if (runtime !== undefined && !["", "container"].includes(runtime)) return `are ${runtime}s`;
  if (networks.some(({ Target: target }) => target === "host")) return "use the host's network";
  // Some unknown fields are passed on to the engine, which may know them.
  const unknown = unknownField(TaskSpec, template);
  if (unknown !== undefined) return `have the setting ${unknown}, which Skep does not know`;
  return (
    accessByLogDriver(template) ??
    (container.Mounts ?? []).map(accessByMount).find((access) => access !== undefined) ??
    accessByCapability(container) ??
    accessByOptions(container) ??
    accessByMarks(container) ??
    accessByPrivileges(container.Privileges ?? {})
  );
}

/**
 * The engine opens the sockets and the files that options name, and writes a task's output to them.
 */
function accessByLogDriver({ LogDriver: driver = {} }: TaskSpec): string | undefined {
  const { Name: name = "", Options: options = {} } = driver;
  if (!LOG_DRIVERS.test(name)) return `log through the plugin ${name}`;
  const local = Object.entries(options).find(
    ([key, value]) =>
      (key.endsWith("-address") && /^unix/i.test(value)) ||
      /(?:-tls-(?:ca-cert|cert|key)|-capath)$/.test(key),
  );
  return local && `log with ${local[0]}, which names a file of the host`;
}

function accessByMount(mount: Mount): string | undefined {
  const { Type: type = "bind", Source: source = "", VolumeOptions: options } = mount;
  if (!CONTAINED_MOUNTS.includes(type)) return `mount ${source} of the host`;
  // A scratch copy has the content of a backup, or becomes the current copy.
  if (type === "volume" && isReservedVolumeName(source))
    return `mount ${source}, a copy that Skep has set aside`;
  if (type === "volume" && isFileVolumeName(source) && !isFileMount(mount))
    return `mount more than the file of ${source}`;
  const { Name: driver = "", Options: driverOptions = {} } = options?.DriverConfig ?? {};
  // With options, the driver `local` mounts any folder or device.
  const isPlain = ["", "local"].includes(driver) && Object.keys(driverOptions).length === 0;
  return isPlain ? undefined : `create the volume ${source} with options of its driver`;
}

function accessByCapability({ CapabilityAdd: added = [] }: ContainerSpec): string | undefined {
  const unusual = added.find(
    (name) => !USUAL_CAPABILITIES.has(name.toUpperCase().replace(/^CAP_/, "")),
  );
  return unusual === undefined ? undefined : `have the capability ${unusual}`;
}

function accessByOptions({ Labels = {} }: ContainerSpec): string | undefined {
  for (const setting of OPTION.settings) {
    const value = valueForAdmins(setting, Labels[setting.label]);
    if (value === undefined) continue;
    // A seccomp profile is too long to show.
    const shown = value === "true" ? "" : `=${value.replace(/=\{.*/, "")}`;
    return `have the option ${setting.flag ?? setting.name}${shown}`;
  }
  return undefined;
}

/**
 * Labels that agents set are reserved. With `skep.restored`, for example, an empty volume would
 * count as the newest copy of its name.
 */
function accessByMarks({ Labels = {}, Mounts = [] }: ContainerSpec): string | undefined {
  const isOnVolume = (label: string): boolean =>
    Mounts.some(({ VolumeOptions }) => VolumeOptions?.Labels?.[label] !== undefined);
  const mark =
    AGENT_MARKS.container.find((label) => label in Labels) ?? AGENT_MARKS.volume.find(isOnVolume);
  return mark && `set the label ${mark}, which is reserved for Skep`;
}

function accessByPrivileges({
  AppArmor: appArmor,
  CredentialSpec: credentials,
  Seccomp: seccomp,
  SELinuxContext: selinux,
}: Privileges): string | undefined {
  if (!["default", undefined].includes(seccomp?.Mode)) return "run without the usual seccomp rules";
  if (!["default", undefined].includes(appArmor?.Mode)) return "run without AppArmor";
  if (
    selinux !== undefined &&
    Object.values(selinux).some((value) => value !== "" && value !== false)
  )
    return "have an SELinux context of their own";
  return credentials === undefined ? undefined : "use credentials of the host";
}

/**
 * Finds the fields of a value that its schema does not describe.
 * Go's clients send zero values for the fields of later versions, which do not count.
 * @param value in canonical form
 * @returns the path of the first one, such as `ContainerSpec.Devices`
 */
function unknownField(schema: TSchema, value: unknown): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (KindGuard.IsArray(schema))
    return Object.values(value)
      .map((item) => unknownField(schema.items, item))
      .find(Boolean);
  if (!KindGuard.IsObject(schema)) return undefined;
  for (const [name, field] of Object.entries(value)) {
    const known = Object.hasOwn(schema.properties, name) ? schema.properties[name] : undefined;
    if (known === undefined && !isZero(field)) return name;
    const below = known && unknownField(known, field);
    if (below !== undefined) return `${name}.${below}`;
  }
  return undefined;
}
