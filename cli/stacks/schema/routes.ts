/** `x-route` of a service: a route, or a list of routes. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { addressOf, InvalidRouteError, parseRoute } from "../../../shared/model/route.js";
import { listOf } from "../core/collections.js";
import { parsed, refuse, type Shape } from "../core/shape.js";
import { list, scalar, textOf, type YamlNode } from "../core/yaml-tree.js";

const route = parsed("a route", (text) => {
  try {
    parseRoute(text.trim());
  } catch (cause) {
    if (!(cause instanceof InvalidRouteError)) throw cause;
    // The error of a Compose file quotes the value itself.
    throw new InvalidArgumentError(cause.problem, { cause });
  }
  return text.trim();
});

const keyOf = (item: YamlNode): string => addressOf(textOf(item) ?? "");

const routeList = listOf(route, { keyOf });

/** As with other keys, only two lists are merged. So a text stays a text in canonical form. */
export const routes: Shape<readonly string[]> = {
  expected: "a route such as shop.example.com:3000, or a list of routes",
  read(node, reading) {
    if (node.kind === "list") return routeList.read(node, reading);
    const line = textOf(node);
    if (line === undefined) return refuse(node, reading, routes.expected);
    if (!(reading.keepsVariables && line.includes("$"))) routeList.read(asList(node), reading);
    return node;
  },
  merge: (base, over, rules) =>
    base.kind === "list" && over.kind === "list" ? routeList.merge(base, over, rules) : over,
  valueOf: (node) => routeList.valueOf(asList(node)),
};

/** As in the label, white space separates routes; so an empty variable gives none. */
function asList(node: YamlNode): YamlNode {
  if (node.kind === "list") return node;
  return list(
    (textOf(node)?.match(/\S+/g) ?? []).map((text) => scalar(text, node)),
    node,
  );
}
