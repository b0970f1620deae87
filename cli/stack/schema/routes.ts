/** `x-route` of a service: a route, or a list of routes. */
import { parseRoute } from "../../../shared/model/route.js";
import { addressOf } from "../../flags/routes.js";
import { listOf } from "../core/collections.js";
import { parsed, withShortForm } from "../core/shape.js";
import { list, scalar, textOf, type YamlNode } from "../core/yaml-tree.js";

const route = parsed("a route", (text) => {
  parseRoute(text.trim());
  return text.trim();
});

const keyOf = (item: YamlNode): string => addressOf(textOf(item) ?? "");

/** As in the label, white space separates routes; so an empty variable gives none. */
export const routes = withShortForm(
  listOf(route, { keyOf }),
  "a route such as shop.example.com:3000, or a list of routes",
  (node, { keepsVariables }) => {
    const line = textOf(node);
    if (line === undefined) return undefined;
    const texts = keepsVariables && line.includes("$") ? [line] : (line.match(/\S+/g) ?? []);
    return list(
      texts.map((text) => scalar(text, node)),
      node,
    );
  },
);
