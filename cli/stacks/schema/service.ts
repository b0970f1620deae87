/**
 * The keys of a service in the order in which `skep stack config` prints them. A key that a stack
 * cannot fulfil is ignored, with the reason that the warning gives.
 */
import { posix } from "node:path";

import { distinct, emptyIfNull, listOf, mapOf, replacedList, struct } from "../core/collections.js";
import {
  anything,
  choice,
  composeOnly,
  count,
  flag,
  ignored,
  integer,
  mergedInV3,
  path,
  scalarOr,
  type Shape,
  text,
  textOrNumber,
  type ValueOf,
  withShortForm,
} from "../core/shape.js";
import {
  byKey,
  entryOf,
  list,
  map,
  type MapNode,
  scalar,
  textOf,
  withEntries,
  type YamlNode,
} from "../core/yaml-tree.js";
import { build } from "./build.js";
import { dependsOn } from "./depends-on.js";
import { deploy } from "./deploy.js";
import {
  devices,
  gpus,
  networkMode,
  option,
  pullPolicy,
  securityOptions,
  tmpfs,
} from "./options.js";
import { ports } from "./ports.js";
import { postgres } from "./postgres.js";
import { routes } from "./routes.js";
import { settingKeys } from "./settings.js";
import {
  command,
  cpus,
  driverOptions,
  duration,
  environment,
  extraHosts,
  fileMode,
  labels,
  namesOrMap,
  signal,
  size,
  textOrTexts,
  texts,
} from "./values.js";
import { volumes } from "./volumes.js";

const HOST_ONLY = "it is a setting of containers of one host";
const LIMITS = "set deploy.resources";
const SHARED = "services on the same network reach each other by name, on every port";

/** A secret or config by name, or with its place in the container. */
const fileReference = withShortForm(
  struct({ source: text, target: text, uid: text, gid: text, mode: fileMode }),
  "a name or a mapping",
  (node) => (textOf(node) === undefined ? undefined : map([["source", node]], node)),
);

/** @param folder relative targets start here */
function fileReferences(folder: string): Shape<readonly ValueOf<typeof fileReference>[]> {
  const sourceOf = (item: YamlNode): string => textOf(entryOf(item, "source")) ?? "";
  const keyOf = (item: YamlNode): string =>
    posix.resolve(folder, textOf(entryOf(item, "target")) ?? sourceOf(item));
  return distinct(listOf(fileReference, { keyOf, keyOfV3: sourceOf }));
}

const secrets = fileReferences("/run/secrets");
const configs = fileReferences("/");

const fixedAddress = composeOnly(text, ignored("tasks get their addresses from the cluster", text));

const attachmentFields = struct({
  aliases: texts,
  interface_name: ignored(HOST_ONLY, text),
  ipv4_address: fixedAddress,
  ipv6_address: fixedAddress,
  link_local_ips: ignored("tasks get their addresses from the cluster", texts),
  mac_address: ignored("tasks get their addresses from the cluster", text),
  driver_opts: driverOptions,
  priority: ignored(HOST_ONLY, integer),
  gw_priority: ignored(HOST_ONLY, integer),
});

const attachment = mergedInV3(attachmentFields, (base, over) =>
  withEntries(attachmentFields.merge(base, over, "v3"), { aliases: entryOf(over, "aliases") }),
);

const healthcheckTest: Shape<readonly string[]> = withShortForm(
  mergedInV3(replacedList(text), (base, over) => texts.merge(base, over, "v3")),
  "text or a list of text",
  (node) =>
    textOf(node) === undefined ? undefined : list([scalar("CMD-SHELL", node), node], node),
);

const healthcheck = struct({
  test: healthcheckTest,
  timeout: duration,
  interval: duration,
  retries: count,
  start_period: duration,
  start_interval: duration,
  disable: flag,
});

const loggingFields = struct({ driver: text, options: driverOptions });

/** Options belong to their driver, so a file that changes the driver replaces all options. */
const logging: Shape<ValueOf<typeof loggingFields>> = {
  ...loggingFields,
  merge(base, over, rules) {
    const [old, fresh] = [base, over].map((node) => textOf(entryOf(node, "driver")));
    return old === undefined || fresh === undefined || old === fresh
      ? loggingFields.merge(base, over, rules)
      : over;
  },
};

/** Drops the empty entries that unset variables leave. */
const nameServers: typeof textOrTexts = {
  ...textOrTexts,
  read(node, reading) {
    const all = textOrTexts.read(node, reading);
    return all.kind === "list"
      ? list(
          all.items.filter((item) => textOf(item) !== ""),
          all,
        )
      : all;
  },
};

const limit = scalarOr(integer, struct({ soft: integer, hard: integer }));

const environmentFiles = withShortForm(
  distinct(
    listOf(scalarOr(path, struct({ path, required: flag, format: choice("raw") })), {
      keyOf: (item) => textOf(entryOf(item, "path") ?? item) ?? "",
      keyOfV3: null,
    }),
  ),
  "a path or a list of paths",
  (node) => (textOf(node) === undefined ? undefined : list([node], node)),
);

const baseService = withShortForm(
  struct({ service: text, file: path }),
  "the name of a service or a mapping",
  (node) => (textOf(node) === undefined ? undefined : map([["service", node]], node)),
);

export const serviceFields = struct({
  annotations: ignored(HOST_ONLY, anything),
  attach: composeOnly(anything, ignored(HOST_ONLY, anything)),
  build,
  blkio_config: ignored(HOST_ONLY, anything),
  cap_add: texts,
  cap_drop: texts,
  cgroup: ignored(HOST_ONLY, anything),
  cgroup_parent: ignored(HOST_ONLY, anything),
  command,
  configs,
  container_name: composeOnly(text, text),
  cpu_count: ignored(LIMITS, anything),
  cpu_percent: ignored(LIMITS, anything),
  cpu_period: ignored(LIMITS, anything),
  cpu_quota: ignored(LIMITS, anything),
  cpu_rt_period: ignored(LIMITS, anything),
  cpu_rt_runtime: ignored(LIMITS, anything),
  cpu_shares: ignored(LIMITS, anything),
  cpus,
  cpuset: ignored(LIMITS, anything),
  credential_spec: struct({ config: text, file: text, registry: text }),
  depends_on: dependsOn,
  deploy: emptyIfNull(deploy),
  develop: ignored("a stack uses images that are already built", anything),
  device_cgroup_rules: ignored(HOST_ONLY, anything),
  devices: composeOnly(devices),
  dns: nameServers,
  dns_opt: texts,
  dns_search: textOrTexts,
  domainname: ignored(HOST_ONLY, text),
  entrypoint: command,
  environment,
  env_file: environmentFiles,
  expose: composeOnly(anything, ignored(SHARED, anything)),
  extends: baseService,
  external_links: ignored(SHARED, anything),
  extra_hosts: extraHosts,
  gpus: composeOnly(gpus),
  group_add: listOf(textOrNumber),
  hostname: text,
  healthcheck,
  image: text,
  init: flag,
  ipc: composeOnly(option("ipc")),
  isolation: text,
  labels,
  label_file: ignored("set labels", anything),
  links: composeOnly(texts),
  logging,
  mac_address: ignored("tasks get their addresses from the cluster", anything),
  mem_limit: size,
  mem_reservation: size,
  mem_swappiness: ignored(LIMITS, anything),
  memswap_limit: ignored(LIMITS, anything),
  models: ignored("a stack has no models", anything),
  network_mode: composeOnly(networkMode),
  networks: namesOrMap(attachment),
  oom_kill_disable: ignored(HOST_ONLY, anything),
  oom_score_adj: integer,
  pid: composeOnly(option("pid")),
  pids_limit: integer,
  platform: composeOnly(option("platform")),
  ports,
  post_start: ignored(HOST_ONLY, anything),
  pre_start: ignored("set depends_on to a job, which runs to its end first", anything),
  pre_stop: ignored(HOST_ONLY, anything),
  privileged: composeOnly(flag),
  profiles: texts,
  provider: ignored("a stack uses images", anything),
  pull_policy: composeOnly(pullPolicy),
  pull_refresh_after: ignored("each host pulls an image that it lacks", anything),
  read_only: flag,
  restart: text,
  runtime: composeOnly(option("runtime")),
  scale: count,
  secrets,
  security_opt: composeOnly(securityOptions),
  shm_size: composeOnly(size),
  stdin_open: flag,
  stop_grace_period: duration,
  stop_signal: signal,
  storage_opt: ignored(HOST_ONLY, anything),
  sysctls: labels,
  tmpfs: composeOnly(tmpfs, textOrTexts),
  tty: flag,
  ulimits: mapOf(limit),
  use_api_socket: ignored("mount the socket as a volume", anything),
  user: text,
  userns_mode: ignored(HOST_ONLY, anything),
  uts: ignored(HOST_ONLY, anything),
  volumes,
  volumes_from: ignored("mount the same named volume in both services", anything),
  working_dir: text,
  "x-postgres": postgres,
  "x-route": routes,
  ...settingKeys("service"),
});

export type ComposeService = ValueOf<typeof serviceFields>;

/**
 * As with Docker, a service that is merged from several files has its volumes sorted by target and
 * its ports by published port. Another order would be a change that replaces its tasks.
 */
export const service: Shape<ComposeService> = {
  ...serviceFields,
  merge(base, over, rules) {
    const merged = serviceFields.merge(base, over, rules);
    const selected = rules === "v3" ? withSelectedItems(merged) : merged;
    return withEntries(selected, {
      volumes: sortedBy(
        entryOf(selected, "volumes"),
        (item) => textOf(entryOf(item, "target")) ?? "",
      ),
      ports: sortedBy(entryOf(selected, "ports"), (item) =>
        (textOf(entryOf(item, "published")) ?? "").padStart(PORT_DIGITS),
      ),
    });
  },
};

/** Format v3 keeps one item per key, even if only one of the files has the list. */
function withSelectedItems(merged: MapNode): MapNode {
  const lists = { ports, volumes, secrets, configs };
  const selected = Object.entries(lists).map(([key, shape]) => {
    const found = entryOf(merged, key);
    return [key, found && shape.merge(found, list([], found), "v3")] as const;
  });
  return withEntries(merged, Object.fromEntries(selected));
}

const PORT_DIGITS = 5;

function sortedBy(
  node: YamlNode | undefined,
  keyOf: (item: YamlNode) => string,
): YamlNode | undefined {
  if (node?.kind !== "list") return node;
  const items = node.items.map((item) => [keyOf(item), item] as const);
  return list(
    items.toSorted(byKey).map(([, item]) => item),
    node,
  );
}
