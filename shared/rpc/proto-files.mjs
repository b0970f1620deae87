/**
 * Reads the protocol files. Bundled programs contain the result instead, because parsing
 * would delay each start: `scripts/bundle.mjs` calls this before any TypeScript is compiled.
 */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import protobuf from "protobufjs";

/** Seen from the source and from the copy, which lies one folder deeper (`dist/`). */
const CANDIDATES = ["../../proto", "../../../proto"];

/** @returns {import("protobufjs").INamespace} */
export function readProtoFiles() {
  const folder = protoFolder();
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(folder, target);
  root.loadSync(readdirSync(folder).filter((name) => name.endsWith(".proto")));
  acceptBrokenText(root);
  return root.toJSON();
}

/**
 * A text may have been cut within a character, also in a stored log. Its message must remain readable.
 * @param {import("protobufjs").NamespaceBase} namespace
 */
function acceptBrokenText(namespace) {
  for (const child of namespace.nestedArray) {
    if (child instanceof protobuf.Type) child.setOption("features.utf8_validation", "NONE");
    if (child instanceof protobuf.Namespace) acceptBrokenText(child);
  }
}

function protoFolder() {
  const folders = CANDIDATES.map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const found = folders.find((folder) => existsSync(join(folder, "state.proto")));
  if (found === undefined) throw new Error(`no protocol files in ${folders.join(" or ")}`);
  return found;
}
