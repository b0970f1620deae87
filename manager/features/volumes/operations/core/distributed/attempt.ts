/** One attempt of an operation on distributed data, through one task or node. If it fails, the next one is tried. */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import {
  type DistributedData,
  findDistributed,
  policyOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { Distributed } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { NoRoomError } from "../../../backups/core/no-room-error.js";
import { untilConnected } from "../copies.js";
import { firstKey, resticRefusal } from "../nodes/choose-node.js";
import {
  type Access,
  checkTasksUseShare,
  describeNoMember,
  dumpingMembers,
  eligibleNodes,
  writingMembers,
} from "../nodes/distributed-access.js";
import { change, type Run, type Step, type VolumePlanningInput } from "../step.js";

/** Each attempt can take as long as a whole dump, and the cause may be the same everywhere. */
const FAILURES_MAX = 3;
/** Enough for a failover, or for members that have just started. */
const ACCESS_LIMIT_MS = 2 * MINUTE_MS;

export interface Attempt<Operation extends Distributed = Distributed> extends Run<Operation> {
  readonly data: DistributedData;
}

/** The name of a step. An attempt does not use the results of an earlier one. */
export function stepName({ operation }: Attempt, name: string): string {
  return `${name} ${operation.access.failures.length}`;
}

/** @throws FailedPreconditionError */
export function planAttempt<Operation extends Distributed>(
  input: VolumePlanningInput,
  operation: Operation,
  plan: (attempt: Attempt<Operation>) => Step,
): Step {
  const { nodeId } = operation;
  const data = findDistributed(input.view, firstKey(operation)) ?? fail("its policy was removed");
  if (data.kind === "shared") checkTasksUseShare(input.view, data.source);
  if (nodeId === undefined) return chooseAccess(input, operation, data);
  return plan({ ...input, operation, nodeId, data });
}

/** Plans steps that change no data, so that another task or node can repeat them. */
export function orElsewhere(attempt: Attempt, plan: () => Step | undefined): Step | undefined {
  const { nodeId, operation, results, view } = attempt;
  try {
    return untilConnected(attempt, nodeId) ?? plan();
  } catch (error) {
    if (!(error instanceof FailedPreconditionError)) throw error;
    // The members have the same data, and mostly the same disks.
    if ([...results.values()].some((result) => result.error?.cause instanceof NoRoomError))
      throw error;
    const { access, momentMs: _moment, nodeId: _node, ...rest } = operation;
    const node = view.node(nodeId);
    const place = `node ${node ? nodeHostname(node) : nodeId}`;
    const message = error.message.includes(place) ? error.message : `on ${place}: ${error.message}`;
    const failures = [...access.failures, { id: access.taskId ?? nodeId, message }];
    return change({ operation: { ...rest, access: { failures } } });
  }
}

function chooseAccess(
  input: VolumePlanningInput,
  operation: Distributed,
  data: DistributedData,
): Step {
  const { view } = input;
  const { failures } = operation.access;
  const hasDump = policyOf(view, data.volume.key)?.policy.dump !== undefined;
  const members = operation.operation === "backup" ? dumpingMembers : writingMembers;
  const all: readonly Access[] = hasDump
    ? members(view, data)
    : eligibleNodes(view, data).map((node) => ({ node }));
  const next = all.find(
    ({ node, task }) =>
      !resticRefusal(node) && failures.every(({ id }) => id !== (task ?? node).id),
  );
  if (next !== undefined && failures.length < FAILURES_MAX) {
    const access = { failures, ...(next.task && { taskId: next.task.id }) };
    return change({ operation: { ...operation, access, nodeId: next.node.id } });
  }
  const causes = failures.map(({ message }) => message);
  const refusals = all
    .map(({ node }) => resticRefusal(node))
    .filter((reason) => reason !== undefined);
  if (all.length > 0) fail([...causes, ...refusals].join("; "));
  const lack = hasDump
    ? describeNoMember(view, data)
    : `no ready node satisfies the constraints of service ${serviceName(data.service.frame)}`;
  const mayCome =
    !hasDump || view.tasksOfService(data.service.id).some(({ desired }) => shouldRun(desired));
  return (
    waitUpTo(input, "access", mayCome ? ACCESS_LIMIT_MS : 0, `waiting: ${lack}`) ??
    fail([...causes, lack].join("; "))
  );
}
