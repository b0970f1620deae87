/** Renders `service explain` and `task explain`. */
import { CANARY_COLUMNS, verdictText } from "../../shared/docker-api/canary-columns.js";
import type {
  CanaryStatus,
  ExplainedTask,
  ServiceExplanation,
  TaskExplanation,
} from "../../shared/docker-api/plan-and-explain.js";
import type { ScheduleStatus } from "../../shared/docker-api/service-spec.js";
import { nextRunText, runDuration, utcTime } from "../../shared/model/schedule-text.js";
import { humanDuration, shortId } from "./human.js";
import { page } from "./page.js";
import { COMPACT_TABLE, namesText, stepsText, waitingLines } from "./plan-page.js";
import { renderTable } from "./table.js";

const RUN_HEADINGS = ["RUN", "STARTED", "DURATION", "LAST TASK", "RESULT"];
const TASK_HEADINGS = ["TASK", "NODE", "REVISION", "STANDING"];

/**
 * @param ofFeatures the lines that features add
 * @param failure see `failureLines`
 */
export function serviceExplanationPage(
  explained: ServiceExplanation,
  ofFeatures: readonly string[],
  failure: readonly string[] = explained.Failure ? [explained.Failure.Words] : [],
): string {
  const { Name: name, Wanted: wanted, Image: image, Revision: revision } = explained;
  const origin = image === "" ? `revision ${revision}` : `revision ${revision}, ${image}`;
  const { Running: running } = explained;
  return page([
    `${name}: ${running} running, desired: ${wanted} (${origin})`,
    ...explained.Circumstances.map((circumstance) => `  ${circumstance}`),
    "",
    ...(explained.Schedule ? scheduleLines(explained.Schedule) : []),
    ...ofFeatures,
    tasksText(explained.Tasks),
    ...(explained.Canaries ? [...canaryLines(explained.Canaries), ""] : []),
    ...(failure.length === 0 ? [] : [...failure, ""]),
    ...explained.Waiting.flatMap((waiting) => [...waitingLines(waiting, "waits"), ""]),
    ...(explained.Schedule && explained.Tasks.length === 0
      ? []
      : nextLines(explained, explained.Tasks)),
  ]);
}

export function canaryLines(status: CanaryStatus | undefined): string[] {
  if (status === undefined) return [];
  const headings = Object.keys(CANARY_COLUMNS).map((heading) => heading.toUpperCase());
  const rows = status.Revisions.map((row) => Object.values(CANARY_COLUMNS).map((of) => of(row)));
  const table = renderTable([headings, ...rows], COMPACT_TABLE);
  return [...table.trimEnd().split("\n"), verdictText(status)];
}

function scheduleLines(schedule: ScheduleStatus): string[] {
  const title = `Schedule ${schedule.Schedule}: ${nextRunText(schedule, utcTime)}`;
  if (schedule.Runs.length === 0) return [title, ""];
  const rows = schedule.Runs.map((run) => [
    run.DueAt === undefined ? `${run.Number} (manual)` : String(run.Number),
    utcTime(Date.parse(run.StartedAt)),
    runDuration(run),
    shortId(run.Tasks?.at(-1) ?? "-"),
    run.Message === "" ? run.State : `${run.State}: ${run.Message}`,
  ]);
  const table = renderTable([RUN_HEADINGS, ...rows], COMPACT_TABLE);
  return [title, "", `${table}\`skep service logs TASK\` shows the log of a run.`, ""];
}

function tasksText(tasks: readonly ExplainedTask[]): string {
  if (tasks.length === 0) return "No tasks.\n";
  const rows = tasks.map(
    ({ Name: name, Node: node = "-", Revision: revision, Standing: standing }) => [
      name,
      node,
      String(revision),
      standing,
    ],
  );
  return renderTable([TASK_HEADINGS, ...rows], COMPACT_TABLE);
}

function nextLines(
  {
    Awaited: awaited = [],
    Next: next,
    Outlook: outlook,
    FromLeader: fromLeader,
    Failure: failure,
  }: Pick<ServiceExplanation, "Awaited" | "Next" | "Outlook" | "FromLeader" | "Failure">,
  tasks: readonly ExplainedTask[],
): (string | undefined)[] {
  const mayFail = tasks.some(
    ({ Name: name, Revision: revision }) => name === failure?.Name && revision === failure.Revision,
  );
  const again = mayFail
    ? `Nothing else is planned, but ${failure?.Name ?? ""} may fail again.`
    : undefined;
  const outlookText = {
    rest: again ?? "No further changes expected.",
    waiting: "Further progress requires an external change.",
    more: "More steps follow.",
  }[outlook];
  const noStepsText = {
    rest: again ?? "No changes expected.",
    more: "More steps follow.",
    waiting: "Progress requires an external change.",
  }[outlook];
  const starting = startingText(tasks);
  const steps = stepsText(next);
  const caveats = fromLeader
    ? []
    : ["(No leader available: remaining delays may be shorter than shown.)"];
  if (awaited.length > 0) {
    const ending = outlook === "rest" ? (again ?? "") : outlookText;
    return [...awaitedLines(awaited, steps, ending), ...caveats];
  }
  if (steps === undefined)
    return [starting ? `${starting} ${outlookText}` : noStepsText, ...caveats];
  return ["Next, if nothing else happens:", "", steps + outlookText, ...caveats];
}

/** The dry run lets every task become ready, which a version that hangs never does. */
function awaitedLines(
  names: readonly string[],
  steps: string | undefined,
  ending: string,
): string[] {
  const [subject, condition] =
    names.length === 1
      ? [`${names.join()} has`, "it does"]
      : [`${namesText(names)} have`, "they do"];
  const state = `${subject} not become ready yet.`;
  if (steps === undefined) return [`${state} ${ending}`.trimEnd()];
  return [`${state} Next, only if ${condition}:`, "", (steps + ending).trimEnd()];
}

const STARTING_STATES = ["assigned", "accepted", "preparing", "starting"];

/**
 * Tasks that nodes are already starting are not steps of the plan: `web.1 is starting (preparing).`
 */
function startingText(tasks: readonly ExplainedTask[]): string | undefined {
  const starting = tasks.filter(
    ({ State: state, DesiredState: desired }) =>
      (desired === "running" || desired === "complete") && STARTING_STATES.includes(state),
  );
  const [first, ...others] = starting;
  if (first === undefined) return undefined;
  if (others.length === 0) return `${first.Name} is starting (${first.State}).`;
  const more = others.length === 1 ? "1 more" : `${others.length} more`;
  return `${first.Name} and ${more} are starting.`;
}

/** @param wallMs current time */
export function taskExplanationPage(explained: TaskExplanation, wallMs: number): string {
  const { ID: id, Name: name, Standing: standing, Story: history, Waiting: waiting } = explained;
  const lines = history.map(({ At: at, Words: words }) => [
    at === undefined ? "" : `${humanDuration(wallMs - Date.parse(at))} ago`,
    words,
  ]);
  const successor = explained.SuccessorID;
  return page([
    `${name} (${id}): ${standing}`,
    "",
    renderTable([["WHEN", "WHAT"], ...lines], COMPACT_TABLE),
    ...(waiting === undefined ? [] : [...waitingLines(waiting, "waits"), ""]),
    ...(successor === undefined ? [] : [`Replaced by task ${successor}.`]),
    ...nextLines(explained, [explained]),
  ]);
}
