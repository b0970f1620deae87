/** The key `build` of a service. Only `skep deploy` reads it. */
import { isRemoteContext } from "../../images/build-request.js";
import { listOf, pairs, struct } from "../core/collections.js";
import {
  anything,
  composeOnly,
  flag,
  ignored,
  path,
  scalarOr,
  type Shape,
  text,
  type ValueOf,
  withShortForm,
} from "../core/shape.js";
import { entryOf, map, type MapNode, scalar, textOf, withEntries } from "../core/yaml-tree.js";
import { environment, extraHosts, labels, size, texts } from "./values.js";

const NO_FLAG = "docker build has no such flag";

const isPath = (place: string): boolean =>
  !isRemoteContext(place) && !/^(service:|docker-image:|oci-layout:)/.test(place);

const location: Shape<string> = {
  ...path,
  read: (node, reading) => (isPath(textOf(node) ?? "") ? path.read(node, reading) : node),
};

const fields = struct({
  additional_contexts: pairs(location),
  args: environment,
  cache_from: texts,
  cache_to: texts,
  context: location,
  dockerfile: text,
  dockerfile_inline: text,
  entitlements: texts,
  extra_hosts: extraHosts,
  isolation: ignored("hosts run Linux", anything),
  labels,
  network: text,
  no_cache: flag,
  platforms: texts,
  privileged: ignored(NO_FLAG, anything),
  provenance: ignored("the same source must give the same image", anything),
  pull: flag,
  sbom: ignored("the same source must give the same image", anything),
  secrets: listOf(
    scalarOr(
      text,
      struct({ source: text, target: text, uid: anything, gid: anything, mode: anything }),
    ),
  ),
  shm_size: size,
  ssh: labels,
  tags: texts,
  target: text,
  ulimits: ignored("the builder has its own", anything),
  "x-reuse": flag,
});

export type ComposeBuild = ValueOf<typeof fields>;

export const build = composeOnly(
  withShortForm(fields, "a path or a mapping", (node) =>
    textOf(node) === undefined ? undefined : map([["context", node]], node),
  ),
  ignored("a stack uses images that are already built; `skep deploy` builds them", anything),
);

/**
 * Gives each build without a `context` the folder of its project, which may be an included project.
 */
export function withBuildContexts(file: MapNode, folder: string): MapNode {
  const services = entryOf(file, "services");
  if (services?.kind !== "map") return file;
  const completed = [...services.entries].map(([name, service]) => {
    const given = entryOf(service, "build");
    if (service.kind !== "map" || given?.kind !== "map") return [name, service] as const;
    const context = entryOf(given, "context") ?? scalar(folder, given);
    return [name, withEntries(service, { build: withEntries(given, { context }) })] as const;
  });
  return withEntries(file, { services: { ...services, entries: new Map(completed) } });
}
