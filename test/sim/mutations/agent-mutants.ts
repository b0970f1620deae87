/** Mutants of the store's speculative head, and of agents with several managers. */
import type { Mutant } from "./mutant.js";

export const AGENT_MUTANTS: readonly Mutant[] = [
  {
    name: "a task runs before it is ready",
    file: "worker/agent/core/readiness.ts",
    find: 'this.#isStarting ? "unknown" : "ready"',
    replace: '"ready"',
    caughtBy: "cluster simulation",
  },
  {
    name: "a task that is no longer ready keeps its traffic",
    file: "manager/networks/state/core/service-endpoints.ts",
    find: "isReady(task) && isHealthy",
    replace: 'task.status.state === "running" && isHealthy',
    caughtBy: "cluster simulation",
  },
  {
    name: "a routed task is stopped with requests under way",
    file: "manager/networks/state/core/endpoint-drains.ts",
    find: "if (busy.length > 0) this.#busy.set",
    replace: "if (false) this.#busy.set",
    caughtBy: "cluster simulation",
  },
  {
    name: "a routed task waits for the room of its predecessor",
    file: "manager/orchestration/orchestrator/core/updater/waiting-successors.ts",
    find: 'need === "old-room"',
    replace: "false",
    caughtBy: "cluster simulation",
  },
  {
    name: "the speculative head is kept after a dropped proposal",
    file: "manager/store/proposals.ts",
    find: "if (proposal.head === this.#head) this.endHead();\n    const index",
    replace: "const index",
    caughtBy: "manager/store/store.property.test.ts",
  },
  {
    name: "the speculative head is kept after another manager's entry",
    file: "manager/store/proposals.ts",
    find: "      this.endHead();\n      return undefined;",
    replace: "      return undefined;",
    caughtBy: "manager/store/store.property.test.ts",
  },
  {
    name: "a new speculative head starts while proposals of the previous one are in flight",
    file: "manager/store/proposals.ts",
    find: " || this.#inFlight.length > 0) return;",
    replace: ") return;",
    caughtBy: "manager/store/store.property.test.ts",
  },
  {
    name: "an agent accepts assignments of an older term",
    file: "worker/agent/core/apply-assignments.ts",
    find: "if (order < 0) return undefined;",
    replace: "",
    caughtBy: "worker/agent/core/apply-assignments.test.ts",
  },
  {
    name: "an agent forgets its fence at a restart",
    file: "worker/agent/task-db.ts",
    find: "this.#fence = laterFence(assignments?.fence ?? LOWEST_FENCE, statuses?.fence ?? LOWEST_FENCE);",
    replace: "this.#fence = laterFence(LOWEST_FENCE, LOWEST_FENCE);",
    caughtBy: "worker/agent/task-db.test.ts",
  },
  {
    name: "an agent waits for a welcome on a connection that a partition has stalled",
    file: "worker/agent/manager-failover.ts",
    find: "void this.#endIfPartitioned(openAttempt);",
    replace: "",
    caughtBy: "worker/agent/manager-failover.test.ts",
  },
];
