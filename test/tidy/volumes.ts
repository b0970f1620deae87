/**
 * Keeps the interface between orchestration and volumes narrow. The orchestrator and the scheduler ask
 * the files at the top of the volumes' `core/`, and know nothing of records, copies and indexes.
 */
import { type Finding, isTest, type Tree } from "./source-tree.js";

const ASKING = /^manager\/(?:orchestration\/|scheduling\/(?!volumes\/))/;
const INTERNAL = /^manager\/scheduling\/volumes\/core\/[^/]+\//;

export function volumeInternals(tree: Tree): Finding[] {
  return [...tree.values()]
    .filter(({ path }) => ASKING.test(path) && !isTest(path))
    .flatMap(({ imports, path }) =>
      imports
        .filter(({ target = "" }) => INTERNAL.test(target))
        .map(({ line, target }) => ({
          path,
          line,
          message: `imports ${target}: ask a file at the top of manager/scheduling/volumes/core`,
        })),
    );
}
