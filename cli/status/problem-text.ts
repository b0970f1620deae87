/** Puts problems into lines for a terminal. Their texts may contain whatever a task has printed. */
import type { Problem } from "../../shared/docker-api/problem.js";
import { isSilenced } from "../../shared/model/status-text.js";
import { printable } from "../../shared/printable-text.js";
import type { CommandContext } from "../context.js";
import { ellipsis, humanDuration, shortId } from "../output/human.js";
import { wrapMessage } from "../output/wrap.js";

export interface Layout {
  readonly columns: number;
  readonly wallMs: number;
  /** `brief` shortens long lists and lines, so that they fit on a screen. */
  readonly detail: "brief" | "all";
}

const EFFECTS_SHOWN = 3;
const LAST_LINES_SHOWN = 5;
/** Some terminals, such as serial consoles, report a width of 0. */
const DEFAULT_COLUMNS = 80;

export function layoutFor({ clock, stdout }: CommandContext, detail: Layout["detail"]): Layout {
  return { columns: stdout.columns || DEFAULT_COLUMNS, wallMs: clock.wallMs(), detail };
}

export function problemState(problem: Problem): string {
  if (problem.ClosedAt !== undefined) return "closed";
  if (isSilenced(problem)) return "silenced";
  return problem.Recovering ? "recovering" : "open";
}

export function problemLines(problem: Problem, layout: Layout): string[] {
  const { Cause, Effects, LastLines = [], Remedy, Severity } = problem;
  const isBrief = layout.detail === "brief";
  const effects = isBrief ? Effects.slice(0, EFFECTS_SHOWN) : [...Effects];
  if (effects.length < Effects.length) effects.push(`and ${Effects.length - effects.length} more`);
  const lastLines = isBrief ? LastLines.slice(-LAST_LINES_SHOWN) : LastLines;
  return [
    ...paragraph(`${Severity.toUpperCase()}: `, Cause, layout),
    ...paragraph("  ", describeTimes(problem, layout), layout),
    ...effects.flatMap((effect) => paragraph("  - ", effect, layout)),
    ...lastLines.map((line) => singleLine(`  | ${line}`, layout)),
    ...paragraph("  Remedy: ", Remedy, layout),
  ];
}

/** The text is wrapped, and aligned behind its label. */
export function paragraph(label: string, text: string, { columns }: Layout): string[] {
  const indent = " ".repeat(label.length);
  return wrapMessage(printable(text), columns - label.length).map(
    (line, index) => (index === 0 ? label : indent) + line,
  );
}

function singleLine(text: string, { columns, detail }: Layout): string {
  return detail === "brief" ? ellipsis(printable(text), columns) : printable(text);
}

export function timeAgo(time: string, wallMs: number): string {
  return `${humanDuration(wallMs - Date.parse(time)).toLowerCase()} ago`;
}

function timeUntil(time: string, wallMs: number): string {
  return `in ${humanDuration(Date.parse(time) - wallMs).toLowerCase()}`;
}

function describeTimes(problem: Problem, { wallMs }: Layout): string {
  const { ClosedAt, ID, Recovering, SilencedUntil, Since } = problem;
  const began = `Problem ${shortId(ID)} began ${timeAgo(Since, wallMs)}`;
  if (ClosedAt !== undefined) return `${began}, and closed ${timeAgo(ClosedAt, wallMs)}.`;
  if (Recovering) return `${began}. Its cause is gone, and it closes unless that returns.`;
  if (SilencedUntil === undefined) return `${began}.`;
  return `${began}. Its silence ends ${timeUntil(SilencedUntil, wallMs)}.`;
}
