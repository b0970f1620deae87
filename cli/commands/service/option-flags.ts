/** The flags of `service create` and `service update` for the options that Swarm lacks. */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import {
  type ContainerOptions,
  containerOptions,
  targetAndOptions,
} from "../../../shared/model/container-options.js";
import { OPTION } from "../../../shared/model/settings/table/option.js";
import { PRIMARY } from "../../../shared/model/settings/table/primary.js";
import { READY } from "../../../shared/model/settings/table/ready.js";
import type { CommandContext } from "../../context.js";
import { checkManagersKnowOptions } from "../../earlier-releases/check-managers.js";
import { BadValueError } from "../../errors.js";
import {
  canonicalSecurityOption,
  checkOption,
  plainOptions,
  seccompFile,
  withOptions,
  withSeccompProfile,
} from "../../flags/container-options.js";
import {
  type Flag,
  type FlagSet,
  type FlagValues,
  list,
  repeatable,
  single,
} from "../../flags/flag.js";
import type { ParsedMount } from "../../flags/mount.js";
import { settingFlags, withSettingFlags } from "../../flags/settings.js";
import { editByKey, ifEdited, keyOfPair } from "./edit-lists.js";

function items(name: "devices" | "tmpfs", summary: string): Flag<string[]> {
  return repeatable("list", summary, (input) => {
    checkOption(name, [input]);
    return input;
  });
}

function securityOptions(summary: string): Flag<string[]> {
  return repeatable("list", summary, (input) => {
    const canonical = canonicalSecurityOption(input);
    if (seccompFile(canonical) === undefined) checkOption("security-opt", [canonical]);
    return canonical;
  });
}

function parseGpus(input: string): string {
  if (/^(all|\d{0,4})$/.test(input)) return input;
  throw new BadValueError("must be a number or all; --device takes the CDI name of a single GPU");
}

const CHECK_SETTINGS = [...READY.settings, ...PRIMARY.settings];

const VALUE_FLAGS = {
  gpus: single(
    "gpu-request",
    'Number of GPUs to reserve for each task, or "all" to share those of its node',
    parseGpus,
  ),
  ...settingFlags([...OPTION.settings, ...CHECK_SETTINGS], () => true),
} satisfies FlagSet;

export const CREATE_OPTION_FLAGS = {
  ...VALUE_FLAGS,
  device: items("devices", "Add a host device or a CDI device to the containers"),
  "security-opt": securityOptions("Security options"),
  tmpfs: items("tmpfs", "Mount a tmpfs directory"),
} satisfies FlagSet;

export const UPDATE_OPTION_FLAGS = {
  ...VALUE_FLAGS,
  "device-add": items("devices", "Add or update a host device or a CDI device"),
  "device-rm": list("Remove a device by its path on the host or its CDI name"),
  "security-opt-add": securityOptions("Add or update a security option"),
  "security-opt-rm": list("Remove a security option by its name"),
  "tmpfs-add": items("tmpfs", "Add or update a tmpfs directory"),
  "tmpfs-rm": list("Remove a tmpfs directory by its path"),
} satisfies FlagSet;

/** The flags of either command. */
type OptionFlags = FlagValues<typeof CREATE_OPTION_FLAGS & typeof UPDATE_OPTION_FLAGS> & {
  readonly mount?: readonly ParsedMount[];
  readonly "mount-add"?: readonly ParsedMount[];
  readonly "mount-rm"?: readonly string[];
};

/** @throws BadValueError, UsageError */
export async function withOptionFlags(
  context: CommandContext,
  task: TaskSpec,
  flags: OptionFlags,
): Promise<TaskSpec> {
  const lists = editedLists(context, containerOptions(task.ContainerSpec), flags);
  const edited = withOptions(withPlainMounts(task, flags), {
    ...plainOptions(flags, "flag"),
    gpus: flags.gpus,
    ...lists,
  });
  const hasOptions = (template: TaskSpec): boolean =>
    Object.keys(containerOptions(template.ContainerSpec)).length > 0;
  if (hasOptions(edited) && !hasOptions(task)) await checkManagersKnowOptions(context.client);
  const container = withSettingFlags(context, edited.ContainerSpec ?? {}, CHECK_SETTINGS, flags);
  return { ...edited, ContainerSpec: container };
}

function editedLists(
  context: CommandContext,
  before: ContainerOptions,
  flags: OptionFlags,
): ContainerOptions {
  const devices = { add: flags.device ?? flags["device-add"], remove: flags["device-rm"] };
  const tmpfs = { add: flags.tmpfs ?? flags["tmpfs-add"], remove: flags["tmpfs-rm"] };
  const mounts = flags.mount ?? flags["mount-add"];
  const selinux = {
    add: mounts
      ?.filter(({ selinux }) => selinux !== undefined)
      .map(({ Target = "", selinux = "" }) => `${Target}:${selinux}`),
    remove: [...(flags["mount-rm"] ?? []), ...(mounts ?? []).map(({ Target = "" }) => Target)],
  };
  const security = {
    add: (flags["security-opt"] ?? flags["security-opt-add"])?.map((option) =>
      withSeccompProfile(option, (path) => context.readText(path)),
    ),
    remove: flags["security-opt-rm"]?.map((option) => securityKey(canonicalSecurityOption(option))),
  };
  return {
    devices: ifEdited(devices, (edit) =>
      editByKey(
        before.devices,
        (device) => (device.startsWith("/") ? targetOf(device) : device),
        edit,
      ),
    ),
    tmpfs: ifEdited(tmpfs, (edit) => editByKey(before.tmpfs, targetOf, edit)),
    selinux: editByKey(before.selinux, targetOf, selinux),
    "security-opt": ifEdited(security, (edit) =>
      editByKey(before["security-opt"], securityKey, edit),
    ),
  };
}

function targetOf(entry: string): string {
  return targetAndOptions(entry)[0];
}

/** A container can have several labels, such as `label=user:…` and `label=level:…`. */
function securityKey(option: string): string {
  return option.startsWith("label=") ? targetOf(option) : keyOfPair(option);
}

/** Removes from the mounts what becomes an option, and each tmpfs that the flags replace or remove. */
function withPlainMounts(task: TaskSpec, flags: OptionFlags): TaskSpec {
  const mounts: readonly ParsedMount[] | undefined = task.ContainerSpec?.Mounts;
  if (mounts === undefined) return task;
  const removed = [...(flags["tmpfs-rm"] ?? []), ...(flags["tmpfs-add"] ?? []).map(targetOf)];
  const plainMounts = mounts
    .filter(({ Type, Target = "" }) => Type !== "tmpfs" || !removed.includes(Target))
    .map(({ selinux: _, ...mount }) => mount);
  return { ...task, ContainerSpec: { ...task.ContainerSpec, Mounts: plainMounts } };
}
