/** Prints plans and explanations as the CLI does, through the types of the API. */
import { serviceExplanationPage, taskExplanationPage } from "../../cli/output/explanation-page.js";
import { planPage } from "../../cli/output/plan-page.js";
import { dryRunChange } from "../../manager/api/services/core/explain/dry-run-change.js";
import {
  showServiceExplanation,
  showTaskExplanation,
} from "../../manager/api/services/core/explain/show-explanation.js";
import { FeatureMemory } from "../../manager/leader/core/feature-memory.js";
import {
  type ExplainContext,
  explainService,
} from "../../manager/orchestration/explain/core/explain-service.js";
import { explainTask } from "../../manager/orchestration/explain/core/explain-task.js";
import type { Change } from "../../manager/store/core/change.js";
import { FEATURES } from "../../node/features.js";
import type { Task } from "../../shared/model/task.js";
import type { World } from "./world.js";

const FROM_LEADER = { FromLeader: true };

export function describePlan(world: World, change: Change): string {
  return inOneBlock(
    planPage({
      ...dryRunChange({ ...explainContextOf(world), features: FEATURES }, () => change),
      Warnings: [],
    }),
  );
}

export function explainServiceOf(world: World, name: string): string {
  const context = explainContextOf(world);
  const explained = explainService(context, world.service(name));
  const state = { view: world.view, atMs: context.time.atMs, memory: new FeatureMemory() };
  return inOneBlock(
    serviceExplanationPage(showServiceExplanation(state, explained, FROM_LEADER, FEATURES), []),
  );
}

export function explainTaskOf(world: World, task: Task): string {
  const service = world.view.service(task.serviceId);
  const explained = explainTask(explainContextOf(world), service, task);
  const shown = showTaskExplanation(world.view, explained, FROM_LEADER);
  const page = taskExplanationPage(shown, world.clock.wallMs());
  return inOneBlock(page.replace(/[a-z0-9]{25}/g, "ID"));
}

export function explainContextOf({ store, clock, observations }: World): ExplainContext {
  return {
    copyState: () => store.fork(),
    features: FEATURES,
    time: { nowMs: clock.nowMs(), atMs: clock.wallMs() },
    observations,
  };
}

/** An empty line would end the output of a command. */
function inOneBlock(text: string): string {
  return text.replace(/\n\n+/g, "\n").trimEnd();
}
