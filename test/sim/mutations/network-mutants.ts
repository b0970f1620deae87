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
  [
    "a switch of encryption waits for only one host",
    "manager/networks/encryption/core/plan-switch.ts",
    "const late = hosts.find(",
    "const late = hosts.slice(0, 1).find(",
  ],
  [
    "a switch of encryption calls the network encrypted a stage early",
    "shared/model/encryption-switch.ts",
    'stage === "required" ? "on" : "off"',
    'stage === "required" || stage === "sent" ? "on" : "off"',
  ],
  [
    "a switch of encryption stops when it has to wait",
    "manager/networks/encryption/encryption-switcher.ts",
    "repeatAfter(CHECK_PERIOD_MS);",
    "",
  ],
  [
    "a switch of encryption goes on before a host has stored its stage",
    "worker/network/encryption/encryption-monitor.ts",
    "this.#underlay = applied.underlay;",
    "this.#underlay = applied.underlay; queueMicrotask(() => this.reportSteps(applied));",
  ],
];

export const NETWORK_MUTANTS: readonly Mutant[] = BUGS.map(([name, file, find, replace]) => {
  return { name, file, find, replace, caughtBy: "cluster simulation" };
});
