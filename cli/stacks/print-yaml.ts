/** Prints a Compose file in canonical form, laid out like `docker stack config`. */
import { Document, visit } from "yaml";

import type { YamlNode } from "./core/yaml-tree.js";

/** Text that some YAML parser would read as a number, a truth value, null or a time. */
const AMBIGUOUS = /^(y|yes|n|no|on|off|true|false|null|~|[-+.]?\d[\w.:+-]*|[-+]?\.(inf|nan)|)$/i;

export function printYaml(root: YamlNode): string {
  return yamlText(plain(root));
}

export function yamlText(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar: (_key, node) => {
      if (typeof node.value === "string" && AMBIGUOUS.test(node.value)) node.type = "QUOTE_DOUBLE";
    },
  });
  return document.toString({ lineWidth: 0, singleQuote: true });
}

function plain(node: YamlNode): unknown {
  if (node.kind === "scalar") return node.value;
  if (node.kind === "list") return node.items.map(plain);
  return new Map([...node.entries].map(([key, value]) => [key, plain(value)]));
}
