/** Computes the verdict of each stack for the dashboard. The dashboard asks again and again, so the work has limits. */
import type { StackSurvey, Verdicts } from "../../../../shared/docker-api/drill.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { isDown, nodeHostname } from "../../../../shared/model/node.js";
import {
  stackVerdicts,
  unchecked,
  verdictsOf,
  worstFirst,
} from "../../../../shared/model/verdict.js";
import type { StoreView } from "../../../store/core/view.js";
import { type DrillRequest, predictLosses } from "./predict-loss.js";
import { isDrilled, stacksOf } from "./service-facts.js";

/** Each loss is a dry run, which reads all tasks. */
const LOSSES_MAX = 32;
const TASKS_READ_MAX = 50_000;
const FINDINGS_PER_STACK_MAX = 20;

/** The generator yields wherever the caller may pause. */
export function* surveyStacks(
  view: StoreView,
  request: Omit<DrillRequest, "label" | "nodes">,
): Generator<undefined, StackSurvey> {
  const up = view
    .nodes()
    .filter((node) => !isDown(node))
    .sort((a, b) => nodeHostname(a).localeCompare(nodeHostname(b)));
  const count = Math.min(LOSSES_MAX, Math.floor(TASKS_READ_MAX / view.taskCount()));
  const nodes = up.slice(0, count).map(({ id }) => id);
  const losses = up.length > count ? [skipped(view, up.length - count)] : [];
  for (const loss of nodes.length > 0 ? predictLosses(view, { ...request, nodes }) : []) {
    if (loss !== undefined) losses.push(loss);
    yield;
  }
  const findings = losses
    .flatMap(({ Findings, Name }) => Findings.map((finding) => ({ ...finding, Loss: Name })))
    .sort(worstFirst);
  const Stacks: StackSurvey["Stacks"] = [];
  for (const stack of stackVerdicts(losses)) {
    const own = findings.filter((finding) => finding.Stacks.includes(stack.Name));
    const Findings = own
      .slice(0, FINDINGS_PER_STACK_MAX)
      .map((finding) => ({ ...finding, Stacks: [stack.Name] }));
    Stacks.push({ ...stack, Findings, MoreFindings: own.length - Findings.length });
    yield;
  }
  return { At: formatTime(request.time.atMs), Stacks };
}

function skipped(view: StoreView, hosts: number): Verdicts & { Name: string } {
  const Stacks = [...new Set(view.services().filter(isDrilled).flatMap(stacksOf))].sort();
  const finding = unchecked(
    "not-tried",
    "the cluster is too large for the dashboard to predict every loss",
    "run `skep drill NODE…` or `skep drill --label KEY`",
  );
  const Name = `${hosts} more ${hosts === 1 ? "host" : "hosts"}`;
  return { Name, ...verdictsOf([{ Subject: "the stack", Stacks, ...finding }], Stacks) };
}
