/** Adds an entry to the `include` of a Compose file. It only inserts text, so comments and layout stay. */
import { isMap, isScalar, isSeq, parseAllDocuments, type ParsedNode } from "yaml";

/** @returns undefined if the file has a form for which no place is known */
export function withInclude(text: string, path: string): string | undefined {
  const [document] = parseAllDocuments(text, { logLevel: "silent" });
  const root = document?.errors.length === 0 ? document.contents : undefined;
  if (!isMap(root)) return undefined;
  const entry = (name: string) => root.items.find(({ key }) => isScalar(key) && key.value === name);
  const insert = (at: number, added: string): string => text.slice(0, at) + added + text.slice(at);
  const end = text.includes("\r\n") ? "\r\n" : "\n";

  const include = entry("include")?.value;
  if (include === undefined) {
    if (root.flow === true) return insert(root.range[0] + 1, `"include": ["${path}"], `);
    const first = entry("services")?.key ?? root;
    const indent = indentOf(text, first);
    return insert(first.range[0], `include:${end}${indent}  - ${path}${end}${end}${indent}`);
  }
  if (!isSeq(include)) return undefined;
  if (include.flow === true)
    return insert(include.range[0] + 1, `"${path}"${include.items.length > 0 ? ", " : ""}`);
  return insert(include.range[0], `- ${path}${end}${indentOf(text, include)}`);
}

function indentOf(text: string, { range: [start] }: ParsedNode): string {
  return /^ */.exec(text.slice(text.lastIndexOf("\n", start) + 1))?.[0] ?? "";
}
