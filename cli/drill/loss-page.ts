/** The prediction of a drill as text. */
import { NS_PER_MS } from "../../shared/core/time.js";
import type { Loss, LostTask, LostVolume } from "../../shared/docker-api/drill.js";
import { printable } from "../../shared/printable-text.js";
import { humanDuration } from "../output/human.js";
import { waitingLines } from "../output/plan-page.js";

/** `--format json` has all of them. */
const MOVES_SHOWN = 20;

export function lossPage(loss: Loss, wallMs: number): string {
  const { Addresses = [], Name, Nodes, Routes, Services, Survives, Tasks, Volumes, Waiting } = loss;
  const hosts = Nodes.length === 1 && Nodes[0] === Name ? "" : ` (${Nodes.join(", ")})`;
  const withOutcome = (...outcomes: LostTask["Outcome"][]): LostTask[] =>
    Tasks.filter(({ Outcome }) => outcomes.includes(Outcome));
  const harmless = withOutcome("moves", "ends");
  const hidden = harmless.length - MOVES_SHOWN;
  const explained = new Set(Waiting.flatMap(({ Names }) => Names));
  const lines = [
    quorumLine(loss),
    ...harmless.slice(0, MOVES_SHOWN).map((task) => `${task.Name} ${describeOutcome(task)}`),
    ...(hidden > 0 ? [`and ${hidden} more that move or end with their node`] : []),
    ...withOutcome("recovers").map((task) => `${task.Name} ${describeOutcome(task)}`),
    ...Waiting.flatMap(({ Nearest = [], ...waiting }) =>
      waitingLines(
        { ...waiting, Nearest: Nearest.filter(({ Node }) => !Nodes.includes(Node)) },
        "waits",
      ),
    ),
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
  const heading = `If ${Name}${hosts} is lost, ${Survives ? "everything survives" : "NOT everything survives"}:`;
  return [heading, ...lines.map((line) => `  ${line}`)].map((l) => `${printable(l)}\n`).join("");
}

export function summaryLine(losses: readonly Loss[]): string {
  const fatal = losses.filter(({ Survives }) => !Survives).map(({ Name }) => printable(Name));
  return fatal.length === 0
    ? "Everything survives. Nothing was changed.\n"
    : `Not everything survives the loss of ${fatal.join(", or of ")}. Nothing was changed.\n`;
}

function describeOutcome({ Outcome, To = "" }: LostTask): string {
  return {
    moves: `moves to ${To}`,
    recovers: `starts on ${To} from a backup`,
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
    Recovery && `that is restored on ${Recovery.To} after ${words(Recovery.After / NS_PER_MS)}`,
    NoRecovery && `its recovery would fail: ${NoRecovery}`,
  ]
    .filter((part) => part !== undefined)
    .join("; ");
}
