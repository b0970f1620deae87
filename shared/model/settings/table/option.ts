/** The options of containers that Swarm's specs lack. */
import { isCdiName } from "../../cdi-devices.js";
import { group } from "../setting.js";
import { jsonList, matching, oneOf, satisfying } from "../syntax.js";

const DEVICE = satisfying(
  "/dev/NAME[:TARGET][:rwm], or a CDI name such as vendor.com/class=name",
  (text) => /^\/[^:]+(:\/[^:]+)?(:[rwm]{1,3})?$/.test(text) || isCdiName(text),
);

const SECURITY_OPTION = matching(
  /^(no-new-privileges=(true|false)|apparmor=.+|seccomp=(unconfined|builtin|\{.*\})|label=(disable|(user|role|type|level|filetype):.+)|systempaths=unconfined)$/,
  "no-new-privileges, apparmor=PROFILE, seccomp=PROFILE, label=OPTION or systempaths=unconfined",
);

/** Engines also take flags such as `bind`, with which the mount would no longer be a tmpfs. */
const TMPFS_OPTION =
  /^(|defaults|r[ow]|a?sync|(no)?(exec|suid|dev|(dir|rel|strict)?atime)|(size|mode|[ug]id|nr_inodes|nr_blocks)=\d+[kmg%]?)$/i;

const TMPFS = satisfying(
  "/PATH[:OPTIONS], with options such as ro, exec, size, mode, uid and gid",
  (text) => {
    const [target = "", options = ""] = text.split(/:(.*)/s);
    return /^\/./.test(target) && options.split(",").every((option) => TMPFS_OPTION.test(option));
  },
);

export const OPTION = group(
  {
    title: "Options of containers",
    page: "reference/container-options.md",
    place: "container",
    labelPrefix: "skep.option",
    flagPrefix: "",
    unknown: "refused",
  },
  {
    privileged: {
      summary: "Give extended privileges to the containers, on nodes that allow it",
      syntax: { ...matching(/^true$/, "true"), notation: "boolean" },
      role: "admin",
    },
    pid: { summary: "PID namespace", syntax: oneOf("host"), role: "admin" },
    ipc: {
      summary: "IPC mode",
      syntax: oneOf("host", "private", "shareable", "none"),
      role: "admin",
      harmless: ["private", "shareable", "none"],
    },
    devices: {
      summary: "Devices of the host, and CDI devices",
      syntax: jsonList(DEVICE),
      role: "admin",
      flag: "device",
      hasOwnNotation: true,
    },
    gpus: {
      summary: "All GPUs of the node, or those that the task has as generic resources",
      syntax: oneOf("all", "reserved"),
      role: "admin",
      harmless: ["reserved"],
      hasOwnNotation: true,
    },
    runtime: {
      summary: "Runtime of the containers",
      syntax: matching(/^\w[\w.-]*$/, "the name of a runtime"),
      role: "admin",
    },
    "security-opt": {
      summary: "Security options",
      syntax: jsonList(SECURITY_OPTION),
      role: "admin",
      harmless: ["no-new-privileges=true"],
      hasOwnNotation: true,
    },
    platform: {
      summary: "Platform of the image, and of the nodes that run it",
      syntax: matching(/^\w+\/[\w-]+(\/[\w.]+)?$/, "a platform such as linux/arm64"),
      role: "operator",
    },
    pull: {
      summary: "When nodes pull the image",
      syntax: oneOf("always", "missing", "never"),
      role: "operator",
      key: "pull_policy",
    },
    selinux: {
      summary: "Relabel the bind mounts at these targets",
      syntax: jsonList(matching(/^\/[^:]*:[zZ]$/, "TARGET:z or TARGET:Z")),
      role: "operator",
      flag: "mount",
      key: "volumes.bind.selinux",
      hasOwnNotation: true,
    },
    settings: {
      summary:
        "Write the configs and secrets at these targets into the volumes at these targets, unless a task has changed them; with TARGET:keep, a file also outlasts its entry",
      syntax: jsonList(matching(/^\/[^\n]+$/, "an absolute path")),
      role: "operator",
      flag: "mount",
      key: "volumes",
      hasOwnNotation: true,
    },
    "shm-size": {
      summary: "Size of /dev/shm",
      syntax: { ...matching(/^[1-9]\d{0,14}$/, "a number of bytes"), notation: "bytes" },
      role: "operator",
    },
    tmpfs: {
      summary: "Directories in memory",
      syntax: jsonList(TMPFS),
      role: "operator",
      hasOwnNotation: true,
    },
  },
);
