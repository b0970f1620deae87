/** `ports` of a service: `8080:80/udp`, or a mapping. */
import { isIP } from "node:net";

import { BadValueError } from "../../errors.js";
import { parsePublish } from "../../flags/publish.js";
import { distinct, listOf, struct } from "../core/collections.js";
import {
  choice,
  composeOnly,
  ignored,
  port as portNumber,
  type Reading,
  refuse,
  text,
} from "../core/shape.js";
import {
  entryOf,
  list,
  map,
  type MapNode,
  scalar,
  textOf,
  withEntries,
  type YamlNode,
} from "../core/yaml-tree.js";

const port = struct({
  name: composeOnly(text, ignored("ports of services have no names", text)),
  mode: choice("ingress", "host"),
  host_ip: text,
  target: portNumber,
  published: portNumber,
  protocol: choice("tcp", "udp", "sctp"),
  app_protocol: composeOnly(text, ignored("it is a comment for readers", text)),
});

const portList = listOf(port, {
  // In format v3, the published port identifies an entry. All entries without one have the same
  // key.
  keyOfV3: (item) => textOf(entryOf(item, "published")) ?? "",
  keyOf,
});

export const ports = distinct({
  ...portList,
  merge(base, over, rules) {
    if (rules === "v3" || base.kind !== "list" || over.kind !== "list")
      return portList.merge(base, over, rules);
    const earlierCollision = collisionsWith(base.items);
    const laterCollision = collisionsWith(over.items);
    const kept = base.items.filter((old) => laterCollision(old) === undefined);
    const added = over.items.map((item) => {
      const old = earlierCollision(item);
      if (old === undefined) return item;
      const difference = `also keeps ${keyOf(old)}. Skep replaces it, as both do with !override`;
      return { ...item, difference };
    });
    return portList.merge(list(kept, base), list(added, over), rules);
  },
  read(node, reading) {
    if (node.kind !== "list") return refuse(node, reading, "a list of ports");
    const items = node.items.flatMap((item) =>
      item.kind === "scalar" ? shortForm(item, reading) : [longForm(item, reading)],
    );
    for (const item of items) checkAddress(item, reading);
    return list(items, node);
  },
});

function keyOf(item: YamlNode): string {
  const { host_ip, published, target, protocol = "tcp" } = port.valueOf(item);
  return `${[host_ip, published, target].filter(Boolean).join(":")}/${protocol}`;
}

/**
 * Returns a function that finds the item with which a port collides. A range can have thousands of
 * ports, so only ports with the same number are compared.
 */
function collisionsWith(items: readonly YamlNode[]): (item: YamlNode) => YamlNode | undefined {
  const numberOf = (item: YamlNode): string => {
    const { published = 0, target = 0, protocol = "tcp" } = port.valueOf(item);
    return published === 0 ? `${target}/${protocol}` : `${published}:/${protocol}`;
  };
  const byNumber = new Map<string, YamlNode[]>();
  for (const item of items)
    byNumber.set(numberOf(item), [...(byNumber.get(numberOf(item)) ?? []), item]);
  return (item) => byNumber.get(numberOf(item))?.find((other) => collide(item, other));
}

/** The cluster publishes a port for one target, either on all addresses or on some. */
function collide(first: YamlNode, second: YamlNode): boolean {
  const a = port.valueOf(first);
  const b = port.valueOf(second);
  if (a.target !== b.target) return true;
  const isOnAllAddresses = [a, b].some(({ host_ip = "" }) => ["", "0.0.0.0"].includes(host_ip));
  return isOnAllAddresses && keyOf(first) !== keyOf(second);
}

function checkAddress(item: YamlNode, { path, problems }: Reading): void {
  const address = textOf(entryOf(item, "host_ip")) ?? "";
  if (address !== "" && isIP(address) === 0)
    problems.error(item.at, `${path}: "${address}" is not an IP address`);
}

function longForm(item: YamlNode, reading: Reading): YamlNode {
  // A variable that is not set leaves the choice of the port to the cluster.
  const isUnset = item.kind === "map" && textOf(entryOf(item, "published")) === "";
  const read = port.read(isUnset ? withEntries(item, { published: undefined }) : item, reading);
  if (read.kind === "map" && !read.entries.has("target")) {
    reading.problems.error(item.at, `${reading.path} needs a target, the port in the container`);
  }
  return read;
}

/** Returns several ports for a range. */
function shortForm(item: YamlNode, reading: Reading): YamlNode[] {
  const input = textOf(item) ?? "";
  const [, address, rest = input] = /^(.+):([^:]*:[^:]*)$/.exec(input) ?? [];
  const difference = /^\d+-\d+:\d+(\/|$)/.test(rest)
    ? `publishes one free port of ${rest}. Skep publishes all of them`
    : undefined;
  try {
    return parsePublish(rest).map((found): MapNode => {
      const published = found.PublishedPort ?? 0;
      const entries: readonly (readonly [string, string | number | undefined])[] = [
        ["mode", found.PublishMode],
        ["host_ip", address?.replace(/^\[(.*)\]$/, "$1")],
        ["target", found.TargetPort],
        ["published", published === 0 ? undefined : published],
        ["protocol", found.Protocol],
      ];
      const fields = new Map<string, YamlNode>();
      for (const [key, value] of entries)
        if (value !== undefined) fields.set(key, scalar(value, item));
      return map(fields, { ...item, difference });
    });
  } catch (error) {
    if (!(error instanceof BadValueError)) throw error;
    return [refuse(item, reading, `a port such as 80 or 8080:80 (${error.message})`)];
  }
}
