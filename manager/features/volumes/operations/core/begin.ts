/** The first step of an operation under each leader: it drops what the former leader left unfinished, and chooses where to run. */
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../leader/operations/core/step.js";
import {
  allOperations,
  findDistributed,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  type Distributed,
  isAutomatic,
  isDistributed,
  isRecovery,
  overwriteOf,
  stopOf,
} from "../../../../scheduling/volumes/core/model/operation-kinds.js";
import type { StoreView } from "../../../../store/core/view.js";
import { hashPolicies } from "./backup-log/first-verification.js";
import { chooseNode, firstKey } from "./nodes/choose-node.js";
import { change, type Step, type VolumePlanningInput } from "./step.js";
import { released } from "./steps/stop.js";

/** An operation that ends one leader after the other is given up. */
const ATTEMPTS_MAX = 3;
/** All volumes may have the same schedule, and restic uses every core of its node. Their automatic verifications count apart. */
const BACKUPS_AT_ONCE = 4;

/** A new leader first ends the former one's stop. */
export function begin({ view }: VolumePlanningInput, stored: VolumeOperation): Step {
  // No task may start on data that is half overwritten.
  if (overwriteOf(stored) !== undefined) return { kind: "change", name: "begin" };
  const operation = withoutPhases(stored);
  if (stopOf(stored) !== undefined)
    return change({ operation: { ...operation, step: "interrupted" } });
  const { attempts = 0 } = operation;
  if (attempts >= ATTEMPTS_MAX)
    fail(
      `it was interrupted ${ATTEMPTS_MAX} times by a change of leader: if no manager has failed, see ${docsCommand("host-details slow-links-and-busy-hosts")}`,
    );
  const placed = asDistributed(view, operation) ?? {
    ...operation,
    nodeId: chooseNode(view, operation),
  };
  if (attempts === 0 && (operation.operation === "backup" || isAutomatic(operation))) {
    const running = allOperations(view).filter(
      (running) => running.operation === operation.operation && running.attempts,
    );
    if (running.length >= BACKUPS_AT_ONCE) return { kind: "wait", name: "turn" };
  }
  const policies = hashPolicies(view, operation.volumes);
  return {
    kind: "change",
    name: "begin",
    operation: { ...placed, policies, attempts: attempts + 1 },
  };
}

/** The operation before it has chosen a task or a node. Undefined unless it reads or writes distributed data. */
export function asDistributed(
  view: StoreView,
  operation: VolumeOperation,
): Distributed | undefined {
  const { operation: kind } = operation;
  if (kind !== "backup" && kind !== "restore" && kind !== "revert") return undefined;
  if (!isDistributed(operation) && findDistributed(view, firstKey(operation)) === undefined)
    return undefined;
  const { nodeId: _node, ...unplaced } = operation;
  return { ...unplaced, access: { failures: [] } };
}

/** Each kind begins again from its request. Only a move goes on with what has been copied. */
function withoutPhases(operation: VolumeOperation): VolumeOperation {
  if (isDistributed(operation)) {
    const { momentMs: _moment, ...rest } = operation;
    if (rest.operation !== "backup") return released(rest);
    const { pruning: _pruning, ...request } = rest;
    return request;
  }
  if (isRecovery(operation)) {
    const { parts: _parts, ...request } = released(operation);
    return request;
  }
  switch (operation.operation) {
    case "backup": {
      const {
        momentMs: _moment,
        parts: _parts,
        pruning: _pruning,
        ...request
      } = released(operation);
      return request;
    }
    case "restore": {
      const { momentMs: _moment, parts: _parts, ...request } = released(operation);
      return request;
    }
    case "revert": {
      const { parts: _parts, ...request } = released(operation);
      return request;
    }
    case "verify": {
      const { parts: _parts, ...request } = operation;
      return request;
    }
    case "move": {
      const { parts = [], ...request } = released(operation);
      // The clone of an earlier last round lacks what the services have written since.
      const hasClones = parts.some((part) => part.source === "current" && part.via !== undefined);
      return hasClones ? request : released(operation);
    }
    case "verify-archive":
    case "restore-beside":
    case "set-up":
    case "list":
      return operation;
  }
}
