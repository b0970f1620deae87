/** The prediction of a drill as text. */
import { NS_PER_MS } from "../../shared/core/time.js";
import type { JudgedLoss, Loss, LostTask, LostVolume } from "../../shared/docker-api/drill.js";
import {
  findingText,
  someOf,
  stackVerdicts,
  verdictText,
  worstOf,
} from "../../shared/model/verdict.js";
import { humanDuration } from "../output/human.js";
import { waitingLines } from "../output/plan-page.js";
import { renderTable } from "../output/table.js";
import { block, paragraphs, remedyBlock, stackName } from "./verdict-text.js";

/** The text shows this many moves. `--format json` has all of them. */
const MOVES_SHOWN = 20;

export interface PageOptions {
  readonly wallMs: number;
  readonly verbose?: boolean | undefined;
}

/** Each loss with its findings, then each remedy once, and the verdict of each stack. */
export function predictionPage(losses: readonly JudgedLoss[], options: PageOptions): string {
  const stacks = stackVerdicts(losses).map((stack) => [
    stackName(stack.Name),
    stack.Losses.length > 1 && stack.Losses.length === losses.length
      ? "any of these"
      : someOf(stack.Losses),
    verdictText(stack),
  ]);
  const failed = losses.filter(({ Survives }) => !Survives).map(({ Name }) => Name);
  const failure = failed.length === 0 ? "" : ` The drill fails for ${someOf(failed)}.`;
  return paragraphs([
    ...losses.map((loss) => lossPage(loss, options)),
    remedyBlock(losses.flatMap(({ Findings }) => Findings)),
    stacks.length === 0 ? "" : renderTable([["STACK", "WITHOUT", "VERDICT"], ...stacks]),
    block(`Overall: ${verdictText(worstOf(losses))}.${failure} Nothing was changed.`, []),
  ]);
}

export function lossPage(loss: JudgedLoss, { verbose = false, wallMs }: PageOptions): string {
  const { Findings, Name, Nodes } = loss;
  const hosts = Nodes.length === 1 && Nodes[0] === Name ? "" : ` (${Nodes.join(", ")})`;
  // The details are all that a manager of an earlier release has.
  const isDetailed = verbose || Findings.some(({ Cause }) => Cause === "not-tried");
  return block(`If ${Name}${hosts} is lost: ${verdictText(loss)}`, [
    ...Findings.map(findingText),
    ...(isDetailed ? allDetails(loss, wallMs) : mainDetails(loss)),
  ]);
}

function mainDetails(loss: JudgedLoss): string[] {
  const { Findings, Routes, Tasks, Volumes } = loss;
  const moves = Tasks.filter(({ Outcome }) => Outcome === "moves").map(
    (task) => `${task.Name} ${describeOutcome(task)}`,
  );
  const lacksRoom = Findings.some(({ Cause }) => Cause === "placement" || Cause === "not-replaced");
  const unused = Volumes.filter((volume) => volume.Tasks.length === 0).map(({ Name }) => Name);
  const lost = Routes.filter(({ Outcome }) => Outcome === "lost").map(({ URL }) => URL);
  return [
    ...(lacksRoom ? waitsOf(loss) : []),
    ...(moves.length > 0 ? [someOf(moves)] : []),
    ...(lost.length > 0 ? [`lost routes: ${someOf(lost)}`] : []),
    ...(unused.length > 0 ? [`lost volumes that are not in use: ${someOf(unused)}`] : []),
  ];
}

function allDetails(loss: Loss, wallMs: number): string[] {
  const { Addresses = [], Routes, Services, Tasks, Volumes, Waiting } = loss;
  const withOutcome = (...outcomes: LostTask["Outcome"][]): LostTask[] =>
    Tasks.filter(({ Outcome }) => outcomes.includes(Outcome));
  const harmless = withOutcome("moves", "ends");
  const hidden = harmless.length - MOVES_SHOWN;
  const explained = new Set(Waiting.flatMap(({ Names }) => Names));
  return [
    quorumLine(loss),
    ...harmless.slice(0, MOVES_SHOWN).map((task) => `${task.Name} ${describeOutcome(task)}`),
    ...(hidden > 0 ? [`and ${hidden} more that move or end with their node`] : []),
    ...withOutcome("recovers").map((task) => `${task.Name} ${describeOutcome(task)}`),
    ...waitsOf(loss),
    ...withOutcome("waits", "stays", "stops")
      .filter((task) => !explained.has(task.Name))
      .map((task) => `${task.Name} ${describeOutcome(task)}: ${task.Reason ?? ""}`),
    ...Services.filter(({ After }) => After === 0).map(
      (service) => `service ${service.Name} has no task left`,
    ),
    ...Volumes.map((volume) => volumeLine(volume, wallMs)),
    ...Routes.map(({ Outcome, Reason, URL }) => `route ${URL} is ${Outcome}: ${Reason}`),
    ...Addresses.map(
      ({ Address, Outcome, Reason }) =>
        `address ${Address} ${Outcome === "lost" ? "is lost" : "fails over"}: ${Reason}`,
    ),
  ];
}

function waitsOf({ Nodes, Waiting }: Loss): string[] {
  return Waiting.flatMap(({ Nearest = [], ...waiting }) =>
    waitingLines(
      { ...waiting, Nearest: Nearest.filter(({ Node }) => !Nodes.includes(Node)) },
      "waits",
    ),
  );
}

function describeOutcome({ FromStandby, Outcome, To = "" }: LostTask): string {
  return {
    moves: `moves to ${To}`,
    recovers: `starts on ${To} from ${FromStandby ? "its standby" : "a backup"}`,
    waits: "finds no node",
    stays: "waits for its host",
    stops: "is not replaced",
    ends: "ends with its node",
  }[Outcome];
}

function quorumLine({ Managers: { Left, Needed, Total } }: Loss): string {
  const verb = Left >= Needed ? "keep" : "lose";
  return `the managers ${verb} their quorum: ${Left} of ${Total} left, ${Needed} needed`;
}

function volumeLine(volume: LostVolume, wallMs: number): string {
  const { BackupAt, Name, Node, NoRecovery, Recovery, Tasks } = volume;
  const words = (durationMs: number): string => humanDuration(durationMs).toLowerCase();
  const users = Tasks.length === 0 ? "not in use" : `used by ${Tasks.join(", ")}`;
  return [
    `volume ${Name} on ${Node} is lost (${users})`,
    BackupAt
      ? `its last backup is ${words(wallMs - Date.parse(BackupAt))} old`
      : "it has no backup",
    Recovery &&
      (Recovery.FromStandby
        ? `its standby on ${Recovery.To} takes over`
        : `that is restored on ${Recovery.To} after ${words(Recovery.After / NS_PER_MS)}`),
    NoRecovery && `its recovery would fail: ${NoRecovery}`,
  ]
    .filter((part) => part !== undefined)
    .join("; ");
}
