/** Mutants of the network state that nodes receive, to be detected by the cluster simulation. */
import type { Mutant } from "./mutant.js";

type Bug = readonly [name: string, file: string, find: string, replace: string];

const BUGS: readonly Bug[] = [
  [
    "DNS includes stopping tasks",
    "manager/networks/state/core/service-endpoints.ts",
    "return isReady(task) && isHealthy && shouldRun(task.desired);",
    "return isReady(task) && isHealthy;",
  ],
  [
    "a worker receives endpoints of other networks",
    "manager/networks/state/core/service-endpoints.ts",
    "const addresses = all.find((allocated) => allocated.networkId === networkId)?.addresses ?? [];",
    "const addresses = all[0]?.addresses ?? [];",
  ],
  [
    "the alias stays with a former primary",
    "shared/model/primary.ts",
    "rankOf(b) - rankOf(a)",
    "rankOf(a) - rankOf(b)",
  ],
];

export const NETWORK_MUTANTS: readonly Mutant[] = BUGS.map(([name, file, find, replace]) => {
  return { name, file, find, replace, caughtBy: "cluster simulation" };
});
