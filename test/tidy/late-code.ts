/**
 * Finds code that `skepd` would load before it needs it. One more import can bring in a whole library,
 * which costs time at each start, and memory on each worker.
 */
import { basename } from "node:path";

import type { Finding, Tree } from "./source-tree.js";

/** A file, and the files and packages that it may load with `import()` only. A bare name means each file of that name. */
const LOADED_LATER: Readonly<Record<string, readonly string[]>> = {
  "node/main.ts": [
    "node/cluster-node.ts",
    "manager-part.ts",
    "@grpc/grpc-js",
    "@peculiar/x509",
    "dockerode",
    "protobufjs/light.js",
  ],
  "node/cluster-node.ts": ["manager/manager.ts", "croner"],
};

export function earlyImports(tree: Tree, rules = LOADED_LATER): Finding[] {
  return Object.entries(rules).flatMap(([root, later]) => {
    const findings: Finding[] = [];
    // Iteration over a Map includes entries added during the loop.
    const ways = new Map([[root, root]]);
    for (const [path, way] of ways) {
      for (const { specifier, target, kind, line } of tree.get(path)?.imports ?? []) {
        if (kind !== "value") continue;
        if (later.some((name) => name === (target ?? specifier) || name === basename(target ?? "")))
          findings.push({ path, line, message: `loads ${specifier} too early: ${way}` });
        else if (target !== undefined && !ways.has(target)) ways.set(target, `${way} → ${target}`);
      }
    }
    return findings;
  });
}
