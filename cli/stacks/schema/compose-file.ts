/** The top level of a Compose file: services, networks, volumes, secrets and configs. */
import { BACKUP } from "../../../shared/model/settings/table/backup.js";
import { emptyIfNull, listOf, mapOf, struct } from "../core/collections.js";
import {
  anything,
  flag,
  ignored,
  mergedInV3,
  path,
  type Shape,
  text,
  textOrNumber,
  type ValueOf,
  withShortForm,
} from "../core/shape.js";
import {
  entryOf,
  list,
  map,
  type MapNode,
  scalar,
  textOf,
  withEntries,
} from "../core/yaml-tree.js";
import { service } from "./service.js";
import { groupShape } from "./settings.js";
import { standby } from "./standby.js";
import { driverOptions, labels } from "./values.js";

/** The old `external.name` becomes `name`. */
function external<T>(shape: Shape<T>): Shape<T> {
  const named: Shape<T> = {
    ...shape,
    read(node, reading) {
      const given = entryOf(node, "external");
      if (node.kind !== "map" || given?.kind !== "map") return shape.read(node, reading);
      const name = entryOf(node, "name") ?? entryOf(given, "name");
      return shape.read(withEntries(node, { name, external: scalar(true, given) }), reading);
    },
  };
  return mergedInV3(emptyIfNull(named), (_base, over) => over);
}

/** Gives each external object its key as its name, unless one of the merged files sets `name`. */
export function withExternalNames(root: MapNode): MapNode {
  const sections = new Map<string, MapNode>();
  for (const section of ["networks", "volumes", "secrets", "configs"]) {
    const objects = entryOf(root, section);
    if (objects?.kind !== "map") continue;
    const names = [...objects.entries]
      .filter(
        ([, object]) => textOf(entryOf(object, "external")) === "true" && !entryOf(object, "name"),
      )
      .map(([key, object]) => [key, map([["name", scalar(key, object)]], object)] as const);
    sections.set(section, map(names, objects));
  }
  return composeFile.merge(root, map(sections, root), "specification");
}

const pool = struct({ subnet: text, ip_range: text, gateway: text, aux_addresses: driverOptions });

/**
 * A later file decides which subnets exist. Each keeps the settings that this file does not change.
 */
const pools: Shape<readonly ValueOf<typeof pool>[]> = {
  ...listOf(pool),
  merge(base, over, rules) {
    if (base.kind !== "list" || over.kind !== "list") return over;
    const earlier = new Map(base.items.map((item) => [textOf(entryOf(item, "subnet")), item]));
    const items = over.items.map((item) =>
      pool.merge(earlier.get(textOf(entryOf(item, "subnet"))) ?? item, item, rules),
    );
    return list(items, over);
  },
};

const ipam = struct({ driver: text, config: pools, options: driverOptions });

const network = struct({
  name: text,
  driver: text,
  driver_opts: driverOptions,
  ipam,
  external: flag,
  internal: flag,
  attachable: flag,
  enable_ipv4: flag,
  enable_ipv6: flag,
  labels,
});

const volume = struct({
  "x-backup": groupShape(BACKUP, { service: text }),
  "x-shared": flag,
  "x-standby": standby,
  name: text,
  driver: text,
  driver_opts: driverOptions,
  external: flag,
  labels,
});

/** Secrets and configs have the same keys, but `content` is for configs only. */
const FILE_KEYS = {
  name: text,
  file: path,
  environment: text,
  content: text,
  external: flag,
  labels,
  driver: text,
  driver_opts: driverOptions,
  template_driver: text,
};

const secret = struct({ ...FILE_KEYS, "x-generate": flag });

const paths = withShortForm(listOf(path), "a path or a list of paths", (node) =>
  textOf(node) === undefined ? undefined : list([node], node),
);

export const include = withShortForm(
  struct({ path: paths, project_directory: path, env_file: paths }),
  "a path or a mapping",
  (node) => (textOf(node) === undefined ? undefined : map([["path", node]], node)),
);

const TOP_LEVEL = {
  version: textOrNumber,
  name: text,
  include: listOf(include),
  services: mapOf(service),
  networks: mapOf(external(network)),
  volumes: mapOf(external(volume)),
  secrets: mapOf(external(secret)),
  configs: mapOf(external(struct(FILE_KEYS))),
  "x-standby": standby,
  models: ignored("a stack has no models", anything),
};

export const composeFile = struct(TOP_LEVEL);
export const TOP_LEVEL_KEYS = Object.keys(TOP_LEVEL);

export type ComposeFile = ValueOf<typeof composeFile>;
export type ComposeNetwork = ValueOf<typeof network>;
export type ComposeVolume = ValueOf<typeof volume>;
export type ComposeFileObject = ValueOf<typeof secret>;
