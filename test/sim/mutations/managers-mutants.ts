/**
 * Mutants that show only with real consensus or with generic resources, to be detected by the
 * cluster simulation.
 */
import type { Mutant } from "./mutant.js";

type Bug = readonly [name: string, file: string, find: string, replace: string];

const BUGS: readonly Bug[] = [
  [
    "the leader's loops continue after it lost leadership",
    "manager/leader/loops/leader-loops.ts",
    "    this.#leadershipLost = leadershipLost;\n",
    "",
  ],
  [
    "a restored state has no sequence number",
    "manager/store/snapshot-codec.ts",
    "  replica.tables.advanceTo(header.sequence);\n",
    "",
  ],
  [
    "a named generic resource is assigned twice",
    "manager/scheduling/core/generic-resource-pool.ts",
    "reserved?.has(name) !== true",
    "name.length > (reserved?.size ?? 0) * 0",
  ],
  [
    "a counted generic resource is assigned without counting",
    "manager/scheduling/core/generic-resource-pool.ts",
    "return (capacity?.count ?? 0) - (this.#counts.get(kind) ?? 0);",
    "return capacity?.count ?? 0;",
  ],
];

export const MANAGERS_MUTANTS: readonly Mutant[] = BUGS.map(([name, file, find, replace]) => {
  return { name, file, find, replace, caughtBy: "cluster simulation" };
});
