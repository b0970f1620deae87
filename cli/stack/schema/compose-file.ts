/** The top level of a Compose file: services, networks, volumes, secrets and configs. */
import { BACKUP } from "../../../shared/model/settings/table/backup.js";
import { emptyIfNull, listOf, mapOf, struct } from "../core/collections.js";
import {
  anything,
  FALSE,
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
import { driverOptions, labels } from "./values.js";

/**
 * `external: true` stands for an object that exists already, under `name`, the old `external.name`
 * or the key.
 */
function external<T>(shape: Shape<T>): Shape<T> {
  const withName = (node: MapNode, key: string): MapNode => {
    const given = entryOf(node, "external");
    if (given === undefined || FALSE.test(textOf(given) ?? "")) return node;
    const name = entryOf(node, "name") ?? entryOf(given, "name") ?? scalar(key, given);
    return withEntries(node, {
      name,
      external: given.kind === "map" ? scalar(true, given) : given,
    });
  };
  const named: Shape<T> = {
    ...shape,
    read: (node, reading) =>
      shape.read(node.kind === "map" ? withName(node, reading.key) : node, reading),
  };
  return mergedInV3(emptyIfNull(named), (_base, over) => over);
}

const ipam = struct({
  driver: text,
  config: listOf(
    struct({ subnet: text, ip_range: text, gateway: text, aux_addresses: driverOptions }),
  ),
  options: driverOptions,
});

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
  name: text,
  driver: text,
  driver_opts: driverOptions,
  external: flag,
  labels,
});

/** Secrets and configs have the same keys, but `content` is for configs only. */
const fileObject = struct({
  name: text,
  file: path,
  environment: text,
  content: text,
  external: flag,
  labels,
  driver: text,
  driver_opts: driverOptions,
  template_driver: text,
});

const paths = withShortForm(listOf(path), "a path or a list of paths", (node) =>
  textOf(node) === undefined ? undefined : list([node], node),
);

export const include = withShortForm(
  struct({ path: paths, project_directory: path, env_file: paths }),
  "a path or a mapping",
  (node) => (textOf(node) === undefined ? undefined : map([["path", node]], node)),
);

export const composeFile = struct({
  version: textOrNumber,
  name: text,
  include: listOf(include),
  services: mapOf(service),
  networks: mapOf(external(network)),
  volumes: mapOf(external(volume)),
  secrets: mapOf(external(fileObject)),
  configs: mapOf(external(fileObject)),
  models: ignored("a stack has no models", anything),
});

export type ComposeFile = ValueOf<typeof composeFile>;
export type ComposeNetwork = ValueOf<typeof network>;
export type ComposeVolume = ValueOf<typeof volume>;
export type ComposeFileObject = ValueOf<typeof fileObject>;
