/** Renders `service plan`: the steps, their totals, and the tasks that remain pending. */
import { goDuration } from "../../shared/core/time.js";
import type {
  PlannedAction,
  PlannedStep,
  ServicePlan,
  WaitingTasks,
} from "../../shared/docker-api/plan-and-explain.js";
import { page } from "./page.js";
import { renderTable } from "./table.js";

/** These tables are narrower than Docker's, because they have many columns. */
export const COMPACT_TABLE = { cellWidthMin: 0, gap: 2 };
const HEADINGS = ["WHEN", "TASK", "WHAT", "FROM", "TO", "WHY"];

export function planPage(plan: ServicePlan): string {
  const { PresentRevision: present, Revision: revision } = plan;
  const head =
    present === undefined
      ? `${plan.Name}: plan for the new service`
      : `${plan.Name}: plan for the update (${revisionText(present, revision)})`;
  return page([
    `${head}. Nothing was changed.`,
    "",
    stepsText(plan.Steps),
    totalsText(plan),
    ...plan.Waiting.flatMap((waiting) => ["", ...waitingLines(waiting, "then waits")]),
  ]);
}

function revisionText(present: number, revision: number): string {
  return present === revision
    ? `revision ${revision} unchanged`
    : `revision ${present} → ${revision}`;
}

/** Returns the table of the steps, or undefined if there are none. */
export function stepsText(steps: readonly PlannedStep[]): string | undefined {
  if (steps.length === 0) return undefined;
  const rows = steps.flatMap((step, i) => {
    const when = whenOf(step, steps[i - 1]);
    return step.Acts.map((act, j) => [j === 0 ? when : "", ...cellsOf(act)]);
  });
  return renderTable([HEADINGS, ...rows], COMPACT_TABLE);
}

function whenOf(step: PlannedStep, before: PlannedStep | undefined): string {
  const { After: after, AwaitsHosts: awaits } = step;
  if (before !== undefined) {
    return after === before.After ? "then" : `${waitText(after - before.After)} later`;
  }
  if (after > 0) return `in ${waitText(after)}`;
  return awaits ? "soon" : "at once";
}

const NS_PER_TENTH = 1e8;

/** Rounds the wait up to a tenth of a second, so that the step is due at the shown time. */
function waitText(ns: number): string {
  return goDuration(Math.ceil(ns / NS_PER_TENTH) * NS_PER_TENTH);
}

function cellsOf(act: PlannedAction): string[] {
  const { Name: name = "", From: from = "", Why: why } = act;
  return [name, whatOf(act), from, placeOf(act), why];
}

function whatOf({ Do: what, Order: order }: PlannedAction): string {
  switch (what) {
    case "create":
      return "created";
    case "replace":
      return `replaced, ${order ?? ""}`;
    case "start":
      return "started";
    case "stop":
      return "stopped";
    case "place":
      return "placed";
    case "update":
    case "rebalance":
      return what;
  }
}

function placeOf({ Do: what, To: to }: PlannedAction): string {
  return to ?? (what === "create" || what === "replace" ? "no node" : "");
}

function totalsText({ Outlook: outlook, Totals: totals, Unchanged: same, Steps }: ServicePlan) {
  const { Stopped: stopped, Created: created, Kept: kept } = totals;
  if (stopped + created === 0) {
    return Steps.length === 0 || same
      ? `No changes to ${count(kept, "task")}.`
      : `No task stopped or created, ${kept} kept.`;
  }
  const more = outlook === "more" ? " More steps follow." : "";
  const words = `${count(stopped, "task")} stopped, ${created} created, ${kept} kept.`;
  return `${words}${same ? " The same steps happen without this change." : ""}${more}`;
}

function count(number: number, noun: string): string {
  return number === 1 ? `1 ${noun}` : `${number} ${noun}s`;
}

const NAMES_SHOWN = 5;

/**
 * `web.3 waits: no suitable node (…)`, followed by the unmet requirements per node, closest match
 * first.
 */
export function waitingLines(waiting: WaitingTasks, verb: "waits" | "then waits"): string[] {
  const { Names: names, Reason: reason, Nearest: nearest = [], Others: others = 0 } = waiting;
  const waits = names.length === 1 ? verb : verb.replace("waits", "wait");
  return [
    `${namesText(names)} ${waits}: ${reason}`,
    ...nearest.map(({ Node: node, Words: words }) => `  ${node} ${words}`),
    ...(others === 0 ? [] : [`  and ${others} more ${others === 1 ? "node" : "nodes"}`]),
  ];
}

export function namesText(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN).join(", ");
  return names.length <= NAMES_SHOWN ? shown : `${shown} and ${names.length - NAMES_SHOWN} more`;
}
