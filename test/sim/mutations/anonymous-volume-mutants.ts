/** Mutants that lose or share the data in anonymous volumes and in directories of hosts. */
import type { Mutant } from "./mutant.js";

const PLACE_OF_TASK = "manager/orchestration/orchestrator/core/place-of-task.ts";
const COMMANDS = "cli/commands/volume/anonymous.test.ts";

export const ANONYMOUS_VOLUME_MUTANTS: readonly Mutant[] = [
  {
    name: "a new task leaves the host of its anonymous volume",
    file: PLACE_OF_TASK,
    find: "return nodeId === undefined ? place : { nodeId };",
    replace: "return place;",
    caughtBy: COMMANDS,
  },
  {
    name: "a start-first task gets the anonymous volume of a running one",
    file: "manager/orchestration/orchestrator/core/action-changes.ts",
    find: 'if (order === "start-first") return true;',
    replace: "",
    caughtBy: COMMANDS,
  },
  {
    name: "a single task does not wait for its anonymous volume",
    file: "manager/scheduling/volumes/core/volume-node.ts",
    find: "return tie === undefined ? place : { nodeId: tie.nodeId };",
    replace: "return place;",
    caughtBy: COMMANDS,
  },
  {
    name: "the cluster forgets a directory with its last task",
    file: "manager/features/volumes/records/directory-keeper.ts",
    find: "if (hasRoom(tx)) putDirectories(tx, slot, facts);",
    replace: "if (!hasRoom(tx)) putDirectories(tx, slot, facts);",
    caughtBy: "test/host-directories.test.ts",
  },
  {
    name: "restarts remove the anonymous volume that was used longest",
    file: "worker/engine/core/anonymous-volumes.ts",
    find: "volume !== longestUsed && ",
    replace: "",
    caughtBy: "worker/engine/core/anonymous-volumes.test.ts",
  },
];
