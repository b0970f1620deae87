/**
 * A service that is created after the removal of its predecessor has no old task that could wait for it.
 * Before any change, a one-off task with its image is therefore prepared on its node, and never started.
 * If the deployment ends meanwhile, the end of the lease removes that task.
 */
import type { DeploymentPlan } from "../../../shared/docker-api/deployment.js";
import { ONE_OFF_LEASE } from "../../../shared/model/lease.js";
import { formatHash, stableHash } from "../../../shared/model/stable-hash.js";
import { shortName } from "../../../shared/model/stack.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import { describeRejection } from "../../orchestration/orchestrator/core/updater/describe-blocked-successor.js";
import { findRecord } from "../../records/core/read-records.js";
import type { StoreView } from "../../store/core/view.js";
import { createdAfterRemoval, firstNodeOf } from "../plan/core/check-successors.js";
import {
  type DeploymentStep,
  nextStage,
  type StageInput,
  waitedMs,
  waitFor,
} from "./deployment-step.js";
import type { ImageCheck, Stage } from "./stage.js";

const RENEWAL_MS = ONE_OFF_LEASE.durationMs / 3;

export function imageCheckStages(view: StoreView, plan: DeploymentPlan): Stage[] {
  const stages: Stage[] = [];
  for (const created of createdAfterRemoval(view, plan)) {
    const nodeId = firstNodeOf(created);
    if (nodeId !== undefined) stages.push({ kind: "check-image", service: created.Name, nodeId });
  }
  return stages;
}

export function planImageCheck(input: StageInput, { nodeId, service }: ImageCheck): DeploymentStep {
  const { atMs, operation, state, view } = input;
  // The next leader finds the task by this name.
  const name = `image-check-${formatHash(stableHash([operation.ID, service]))}`;
  const id = view.serviceByName(name)?.id;
  const record = id && findRecord(view, "one-off", id);
  if (id === undefined || record === undefined)
    return { kind: "change", name, action: { kind: "begin-image-check", name, nodeId, service } };

  const action = { kind: "end-image-check", id } as const;
  const refuse = (reason: string): DeploymentStep => ({
    kind: "change",
    action,
    rows: [],
    end: { outcome: "refused", message: `service ${service}: ${reason}` },
  });
  const [task] = view.tasksOfService(id);
  if (task?.status.state === "ready") return nextStage(input, { action });
  if (task?.status.state === "rejected") return refuse(describeRejection(view, task));
  // The node is lost or runs no one-off tasks, which says nothing about the image.
  if (record.facts.failure !== undefined || (task !== undefined && isTerminal(task.status.state))) {
    const Text = `WARNING: the image of ${service} was not checked: ${record.facts.failure ?? "its task has ended"}`;
    return nextStage(input, { action, log: [{ Text, IsWarning: true }] });
  }
  if (waitedMs(input) >= state.timeoutMs)
    return refuse("its node has not got the image in time: deploy again with a longer --timeout");
  if (atMs - record.updatedAtMs >= RENEWAL_MS)
    return { kind: "change", action: { kind: "renew-image-check", id } };
  return waitFor(input, `until a node has the image of ${shortName(operation.Subject, service)}`);
}
