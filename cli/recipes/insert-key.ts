/** Adds a key to a Compose file. It only inserts text, so comments and layout stay. */
import { isMap, isScalar, parseAllDocuments, type ParsedNode } from "yaml";

/**
 * Sets the last key of `path` to true, and adds the mappings that lead to it.
 * @returns undefined if the file has a form for which no place is known
 */
export function withKey(text: string, path: readonly string[]): string | undefined {
  const end = text.includes("\r\n") ? "\r\n" : "\n";
  const [document] = parseAllDocuments(text, { logLevel: "silent" });
  if (document === undefined)
    return `${text}${/(^|\n)$/.test(text) ? "" : end}${block(path, "", end)}`;
  let parent = document.errors.length === 0 ? document.contents : null;
  for (const [depth, name] of path.entries()) {
    // The aliases of an anchor would get the key too.
    if (!isMap(parent) || parent.anchor !== undefined) return undefined;
    const found = parent.items.find(({ key }) => isScalar(key) && key.value === name);
    if (found !== undefined) {
      parent = found.value;
      continue;
    }
    const missing = path.slice(depth);
    const [start] = parent.range;
    if (parent.flow === true)
      return inserted(text, start + 1, flow(missing) + (parent.items.length > 0 ? ", " : ""));
    const indent = indentOf(text, parent);
    return inserted(text, start, block(missing, indent, end).trimStart() + indent);
  }
  return undefined;
}

function block(path: readonly string[], indent: string, end: string): string {
  const lines = path.map((key, depth) => `${indent}${"  ".repeat(depth)}${key}:`);
  return `${lines.join(end)} true${end}`;
}

function flow([key = "", ...rest]: readonly string[]): string {
  return `"${key}": ${rest.length === 0 ? "true" : `{ ${flow(rest)} }`}`;
}

function inserted(text: string, at: number, added: string): string {
  return text.slice(0, at) + added + text.slice(at);
}

function indentOf(text: string, { range: [start] }: ParsedNode): string {
  return /^ */.exec(text.slice(text.lastIndexOf("\n", start) + 1))?.[0] ?? "";
}
