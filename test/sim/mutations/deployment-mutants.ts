/** Mutants of deployments on the leader, and of their undo. */
import type { Mutant } from "./mutant.js";

export const DEPLOYMENT_MUTANTS: readonly Mutant[] = [
  {
    name: "a started deployment loses its lease with its client",
    file: "manager/features/stacks/releases/lease-keeper.ts",
    find: " || isStarted(tx.view, lease)",
    replace: "",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
  {
    name: "a deployment repeats a write after an election",
    file: "manager/features/stacks/deployments/deployments.ts",
    find: "const { deployment: state, epoch, operation } = facts;",
    replace:
      "const { epoch, operation } = facts; const state = [...common.results.keys()].some((name) => name.startsWith('deploy ')) ? facts.deployment : { ...facts.deployment, deployed: facts.deployment.deployed.slice(0, -1) };",
    caughtBy: "test/scenarios/deployments.test.ts",
  },
  {
    name: "a late report makes a server of a service that has run once",
    file: "manager/orchestration/orchestrator/core/runs-once.ts",
    find: "return limitMs !== undefined &&",
    replace: "return false &&",
    caughtBy: "test/scenarios/runs-once.test.ts",
  },
  {
    name: "a failed deployment is not undone by default",
    file: "cli/stacks/deploy.ts",
    find: 'readAs === "compose" ? "default" : "never"',
    replace: '"never"',
    caughtBy: "test/scenarios/undo.test.ts",
  },
  {
    name: "a rollback after an undone deployment goes back twice",
    file: "manager/features/stacks/releases/core/history.ts",
    find: "if (release.UndoOf !== undefined) return release;",
    replace: "",
    caughtBy: "test/scenarios/undo.test.ts",
  },
  {
    name: "the undo of a deployment downgrades a database",
    file: "manager/features/stacks/deployments/core/choose-undo.ts",
    find: "upgraded.push(name);",
    replace: "continue;",
    caughtBy: "test/scenarios/undo.test.ts",
  },
  {
    name: "a deployment cuts off a running migration",
    file: "manager/features/stacks/deployments/core/roll-out.ts",
    find: 'write === "keep" ? undefined : untilMigrated(input, name)',
    replace: "undefined",
    caughtBy: "test/scenarios/deployments.test.ts",
  },
  {
    name: "a cancelled deployment leaves a service deleted",
    file: "manager/features/stacks/deployments/core/planner.ts",
    find: "if (removed !== undefined) return deploy(input, removed);",
    replace: "",
    caughtBy: "test/scenarios/deployments.test.ts",
  },
  {
    name: "a cancelled deployment leaves a route on an untried service",
    file: "manager/features/stacks/deployments/core/planner.ts",
    find: "...(unfinished && { action: unfinished.action }),",
    replace: "",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
  {
    name: "a deployment writes without its user's role",
    file: "manager/features/stacks/deployments/deployments.ts",
    find: "checkWritesOf(tx, actor.by, actor.features);",
    replace: 'checkWritesOf(tx, { ...actor.by, Role: "admin" }, actor.features);',
    caughtBy: "test/scenarios/deployments.test.ts",
  },
  {
    name: "a reboot during a deployment undoes a good release",
    file: "worker/agent/task-runner.ts",
    find: 'this.#firstObserved === "exited"',
    replace: "false",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
  {
    name: "a migration is retried while its database is about to stop",
    file: "manager/orchestration/orchestrator/core/repair-slot.ts",
    find: "awaitsDependency(context.view, context.service)",
    replace: "false",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
  {
    name: "a deployment waits for the lost task of a completed migration",
    file: "shared/rollout/core/count-tasks.ts",
    find: "slots.set(task.Slot ?? 0, task);",
    replace: "continue;",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
  {
    name: "a deployment fails while the routers restart",
    file: "manager/features/stacks/deployments/core/route-stages.ts",
    find: "mayReturn || ",
    replace: "",
    caughtBy: "test/sim/releases/scenarios.sim.test.ts",
  },
];
