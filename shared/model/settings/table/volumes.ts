/** The settings that apply to all volumes of a service, and that of a single volume. */
import { group } from "../setting.js";
import { matching, oneOf, type Syntax } from "../syntax.js";

/** Without the short forms of `BOOLEAN`, which earlier releases do not read in this place. */
const TRUE_OR_FALSE: Syntax<boolean> = {
  expected: "true or false",
  notation: "boolean",
  parse: (text) => [true, false].find((value) => String(value) === text.trim()),
};

const PATHS: Syntax<readonly string[]> = {
  expected: "absolute paths, separated by commas",
  notation: "list",
  parse(text) {
    const paths = text.split(",").map((path) => path.trim());
    return paths.every((path) => path.startsWith("/")) ? paths : undefined;
  },
};

export const VOLUMES = group(
  {
    title: "Volumes",
    page: "reference/volume-details.md",
    place: "service",
    labelPrefix: "skep.volumes",
    unknown: "ignored",
    worksInDocker: true,
  },
  {
    stay: {
      summary: "Keep tasks on the node that has their volumes",
      syntax: TRUE_OR_FALSE,
      default: "true",
      role: "operator",
    },
    replicated: {
      summary: "A task that starts with empty volumes gets their data from the other tasks",
      syntax: TRUE_OR_FALSE,
      default: "false",
      role: "operator",
    },
  },
);

export const DIRECTORIES = group(
  {
    title: "Directories of hosts",
    page: "reference/directory-details.md#directories-of-hosts",
    place: "service",
    labelPrefix: "skep.directories",
    compose: { section: "service", key: "x-directories" },
    unknown: "refused",
  },
  {
    stay: {
      summary:
        "Keep tasks on the host whose directories they have used, as is the default after skep deploy",
      // With the notation of a flag, the value false would set no label.
      syntax: { ...TRUE_OR_FALSE, notation: "boolean-or-text" },
      role: "operator",
    },
    shared: {
      summary: "Every host has the same files in these directories",
      syntax: PATHS,
      role: "operator",
    },
    host: {
      summary:
        "The host that has the directories for the service's first start, which a deployment finds by itself",
      syntax: matching(/^\S+$/, "the name of a host"),
      role: "operator",
    },
  },
);

export const SHARED = group(
  {
    title: "Shared volumes",
    page: "guides/backups.md",
    place: "volume",
    labelPrefix: "skep.shared",
    main: "shared",
    unknown: "ignored",
    worksInDocker: true,
  },
  {
    shared: {
      summary: "Every node sees the same files in this volume (x-shared in a Compose file)",
      syntax: TRUE_OR_FALSE,
      role: "operator",
    },
  },
);

export const ANONYMOUS_VOLUMES = group(
  {
    title: "Anonymous volumes",
    page: "reference/directory-details.md#anonymous-volumes",
    place: "container",
    labelPrefix: "skep.anonymous-volumes",
    main: "policy",
    unknown: "ignored",
  },
  {
    policy: {
      summary:
        "Whether a new task takes over the anonymous volumes of its slot, as it does by default after skep deploy",
      syntax: oneOf("keep", "renew"),
      role: "operator",
    },
  },
);
