/**
 * A service that is created after the removal of its predecessor has no old task that could wait for it.
 * Neither has a service that stops while its volumes move or are restored.
 * Before any change, a one-off task with its image is therefore prepared on each of its nodes, and never started.
 * If the deployment ends meanwhile, the end of the lease removes those tasks.
 */
import type { DeploymentPlan } from "../../../../../shared/docker-api/deployment.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { VolumeMove } from "../../../../../shared/docker-api/stack-plan.js";
import type { NodeId, ServiceId } from "../../../../../shared/model/ids.js";
import { ONE_OFF_LEASE } from "../../../../../shared/model/lease.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { formatHash, stableHash } from "../../../../../shared/model/stable-hash.js";
import { shortName } from "../../../../../shared/model/stack.js";
import type { Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import { describeRejection } from "../../../../orchestration/orchestrator/core/updater/describe-blocked-successor.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { createdAfterRemoval, nodesOf } from "../plan/core/check-successors.js";
import {
  type DeploymentStep,
  nextStage,
  type StageInput,
  waitedMs,
  waitFor,
} from "./deployment-step.js";
import type { ImageCheck, Stage } from "./stage.js";

const RENEWAL_MS = ONE_OFF_LEASE.durationMs / 3;
/** This many nodes fetch an image at the same time, which also bounds the command that ends their checks. */
const NODES_AT_ONCE = 16;

interface NodeCheck {
  readonly id: ServiceId;
  readonly host: string;
  readonly record: StoredRecord<"one-off">;
  readonly task: Task | undefined;
}

export function imageCheckStages(view: StoreView, plan: DeploymentPlan): Stage[] {
  return createdAfterRemoval(view, plan).flatMap((created) =>
    imageChecks(created.Name, nodesOf(created)),
  );
}

/** @param specs the specs that the stack gets */
export function imageChecksOfMoves(
  moves: readonly VolumeMove[] | undefined,
  specs: readonly ServiceSpec[],
): Stage[] {
  return (moves ?? []).flatMap(({ Services, ToNodeID }) =>
    Services.filter((name) => specs.some(({ Name }) => Name === name)).flatMap((name) =>
      imageChecks(name, [ToNodeID]),
    ),
  );
}

export function imageChecks(service: string, nodeIds: readonly string[]): Stage[] {
  const stages: Stage[] = [];
  for (let start = 0; start < nodeIds.length; start += NODES_AT_ONCE) {
    const [nodeId = "", ...otherNodeIds] = nodeIds.slice(start, start + NODES_AT_ONCE);
    stages.push({ kind: "check-image", service, nodeId, otherNodeIds });
  }
  return stages;
}

export function planImageCheck(input: StageInput, stage: ImageCheck): DeploymentStep {
  const { operation, view } = input;
  const { otherNodeIds = [], service } = stage;
  const checks: NodeCheck[] = [];
  for (const nodeId of [stage.nodeId, ...otherNodeIds]) {
    // The next leader finds the task by this name.
    const name = `image-check-${formatHash(stableHash([operation.ID, service, nodeId]))}`;
    const id = view.serviceByName(name)?.id;
    const record = id && findRecord(view, "one-off", id);
    if (id === undefined || record === undefined)
      return { kind: "change", name, action: { kind: "begin-image-check", name, nodeId, service } };
    const node = view.node(nodeId as NodeId);
    const [task] = view.tasksOfService(id);
    checks.push({ id, host: node === undefined ? nodeId : nodeHostname(node), record, task });
  }
  return judgeChecks(input, service, checks);
}

function judgeChecks(
  input: StageInput,
  service: string,
  checks: readonly NodeCheck[],
): DeploymentStep {
  const { atMs, operation, state, view } = input;
  const action = { kind: "end-image-check", ids: checks.map(({ id }) => id) } as const;
  const refuse = (reason: string): DeploymentStep => ({
    kind: "change",
    action,
    rows: [],
    end: { outcome: "refused", message: `service ${service}: ${reason}` },
  });
  const rejected = checks.find(({ task }) => task?.status.state === "rejected")?.task;
  if (rejected !== undefined) return refuse(describeRejection(view, rejected));
  const unready = checks.filter(({ task }) => task?.status.state !== "ready");
  const pending = unready.find((check) => !hasEnded(check));
  if (pending === undefined) {
    const log = unready.map(({ host, record }) => ({
      Text: `WARNING: the image of ${service} was not checked on ${host}: ${record.facts.failure ?? "its task has ended"}`,
      IsWarning: true,
    }));
    return nextStage(input, { action, log });
  }
  if (waitedMs(input) >= state.timeoutMs)
    return refuse(
      `${pending.host} has not got the image in time: deploy again with a longer --timeout`,
    );
  // A check that has passed is renewed too, or it would expire and begin again.
  const due = checks.find(({ record }) => atMs - record.updatedAtMs >= RENEWAL_MS);
  if (due !== undefined)
    return { kind: "change", action: { kind: "renew-image-check", id: due.id } };
  return waitFor(
    input,
    `until its nodes have the image of ${shortName(operation.Subject, service)}`,
  );
}

/** The node is lost or runs no one-off tasks, which says nothing about the image. */
function hasEnded({ record, task }: NodeCheck): boolean {
  return (
    record.facts.failure !== undefined || (task !== undefined && isTerminal(task.status.state))
  );
}
