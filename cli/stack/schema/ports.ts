/** `ports` of a service: `8080:80/udp`, or a mapping. */
import { isIP } from "node:net";

import { BadValueError } from "../../errors.js";
import { parsePublish } from "../../flags/publish.js";
import { listOf, struct } from "../core/collections.js";
import { choice, ignored, port as portNumber, type Reading, refuse, text } from "../core/shape.js";
import {
  entryOf,
  list,
  map,
  type MapNode,
  scalar,
  textOf,
  type YamlNode,
} from "../core/yaml-tree.js";

const port = struct({
  name: ignored("ports of services have no names", text),
  mode: choice("ingress", "host"),
  host_ip: text,
  target: portNumber,
  published: portNumber,
  protocol: choice("tcp", "udp", "sctp"),
  app_protocol: ignored("it is a comment for readers", text),
});

/**
 * The cluster publishes a port once per protocol. In format v3, several files can publish it once,
 * and have one port without a published one.
 */
const portList = listOf(port, {
  keyOfV3: (item) => textOf(entryOf(item, "published")) ?? "",
  keyOf: (item) => {
    const [published, target, protocol = "tcp"] = ["published", "target", "protocol"].map((key) =>
      textOf(entryOf(item, key)),
    );
    return published === undefined ? `${target ?? ""}/${protocol}` : `${published}:/${protocol}`;
  },
});

export const ports: typeof portList = {
  ...portList,
  read(node, reading) {
    if (node.kind !== "list") return refuse(node, reading, "a list of ports");
    const items = node.items.flatMap((item) =>
      item.kind === "scalar" ? shortForm(item, reading) : [longForm(item, reading)],
    );
    for (const item of items) checkAddress(item, reading);
    return list(items, node);
  },
};

function checkAddress(item: YamlNode, { path, problems }: Reading): void {
  const address = textOf(entryOf(item, "host_ip")) ?? "";
  if (address !== "" && isIP(address) === 0)
    problems.error(item.at, `${path}: "${address}" is not an IP address`);
}

function longForm(item: YamlNode, reading: Reading): YamlNode {
  const read = port.read(item, reading);
  if (read.kind === "map" && !read.entries.has("target")) {
    reading.problems.error(item.at, `${reading.path} needs a target, the port in the container`);
  }
  return read;
}

/** A range is several ports. */
function shortForm(item: YamlNode, reading: Reading): YamlNode[] {
  const input = textOf(item) ?? "";
  const [, address, rest = input] = /^(.+):([^:]*:[^:]*)$/.exec(input) ?? [];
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
      return map(
        entries.flatMap(([key, value]) =>
          value === undefined ? [] : [[key, scalar(value, item)] as const],
        ),
        item,
      );
    });
  } catch (error) {
    if (!(error instanceof BadValueError)) throw error;
    return [refuse(item, reading, `a port such as 80 or 8080:80 (${error.message})`)];
  }
}
