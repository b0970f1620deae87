/** Mutants that stop a task for a successor that cannot start, or that hold up one that can. */
import type { Mutant } from "./mutant.js";

const CORE = "manager/orchestration/orchestrator/core";

export const SUCCESSOR_MUTANTS: readonly Mutant[] = [
  {
    name: "a task stops before its successor is prepared",
    file: `${CORE}/repair-slot.ts`,
    find: "if (!isPrepared(next, context)) return NO_REPAIR;",
    replace: "",
    caughtBy: "cluster simulation",
  },
  {
    name: "the pull of a successor uses up its wait for the stop",
    file: `${CORE}/reconcile-service.ts`,
    find: " && predecessorOf(view, task) === undefined",
    replace: "",
    caughtBy: "test/scenarios/successor-image.txt",
  },
  {
    name: "a successor without a node never fails its update",
    file: `${CORE}/updater/waiting-successors.ts`,
    find: "else blocked ??= succession;",
    replace: "",
    caughtBy: "test/scenarios/successor-room.txt",
  },
  {
    name: "a successor is evicted from the room of its predecessor",
    file: `${CORE}/node-eligibility.ts`,
    find: "if (predecessorOf(view, task)?.nodeId === nodeId) continue;",
    replace: "",
    caughtBy: "test/scenarios/successor-room.txt",
  },
  {
    name: "a successor that waits for the minimum keeps its turn",
    file: `${CORE}/repair-slot.ts`,
    find: "{ actions } : withdrawal",
    replace: "{ actions } : NO_REPAIR",
    caughtBy: "test/scenarios/successor-minimum.txt",
  },
  {
    name: "successors without room take all slots down",
    file: `${CORE}/updater/waiting-successors.ts`,
    find: "states.some(isChanging) ? 0 : 1",
    replace: "1",
    caughtBy: "test/scenarios/update-together.txt",
  },
];
