/** What a live drill has recorded, and its tables. */
import type { JudgedLoss, LostTask } from "../../../shared/docker-api/drill.js";
import {
  failed,
  type Figure,
  figureTable,
  formatFigure,
  longestGap,
  requestGapMs,
  type Table,
} from "../../report/core/figure-table.js";
import type { Incident, Recording } from "../../report/core/recording.js";

export interface DrillUrl {
  readonly url: string;
  /** The stack of the URL's route. It is absent if the URL is not a route. */
  readonly stack?: string;
  /** Why the URL is not probed. */
  readonly skipReason?: string;
}

/** The state of a service at one moment, without the tasks of the isolated host. */
export interface ServiceState {
  readonly atMs: number;
  readonly ready: number;
  readonly primary: string | undefined;
}

export interface Replacement {
  readonly host: string;
  readonly atMs: number;
}

export interface DrillRecord {
  readonly run: Recording;
  readonly isolation: Incident;
  readonly isInterrupted: boolean;
  readonly urls: readonly DrillUrl[];
  /** The prediction. */
  readonly loss: JudgedLoss;
  /** The services whose tasks may end by themselves. */
  readonly jobIds: ReadonlySet<string>;
  /** The states of each service that has a task on the node, by its id and oldest first. */
  readonly states: ReadonlyMap<string, readonly ServiceState[]>;
  /** Where and when each task, by its name, was first seen running on another node. */
  readonly replacements: ReadonlyMap<string, Replacement>;
  /** When the node was first seen down. */
  readonly downAtMs: number | undefined;
  /** When the node was first seen ready after the isolation. */
  readonly returnedAtMs: number | undefined;
}

export function drillTables(record: DrillRecord): readonly Table[] {
  const tables = [
    figureTable(figuresOf(record), [record.run]),
    urlTable(record),
    taskTable(record),
  ];
  return tables.filter(({ length }) => length > 1);
}

export function probedUrls(urls: readonly DrillUrl[]): string[] {
  return urls.filter(({ skipReason }) => skipReason === undefined).map(({ url }) => url);
}

function figuresOf(record: DrillRecord): readonly Figure[] {
  const { downAtMs = Infinity, isolation, loss, returnedAtMs, urls } = record;
  const moving = loss.Tasks.filter(({ Outcome }) => Outcome === "moves");
  const movedMs = moving.reduce((ms, task) => Math.max(ms, replacedInMs(record, task)), 0);
  const requests: readonly Figure[] = [
    ["requests", "count", (run) => run.requests.length],
    ["failed requests", "count", (run) => failed(run).length],
  ];
  return [
    ...(probedUrls(urls).length > 0 ? requests : []),
    ["longest gap in the managers' answers", "time", (run) => longestGap(run, run.calls.atMs)],
    ["until the node was down", "time", () => downAtMs - isolation.atMs],
    [
      "until the moved tasks ran elsewhere",
      "time",
      () => (moving.length > 0 ? movedMs : undefined),
    ],
    ["host's return: ready", "time", () => returnedAtMs && returnedAtMs - isolation.untilMs],
  ];
}

function urlTable({ run, urls }: DrillRecord): Table {
  const rows = probedUrls(urls).map((url) => {
    const own = { ...run, requests: run.requests.filter(({ target }) => target === url) };
    const counts = [own.requests.length, failed(own).length].map(String);
    return [url, ...counts, formatFigure(requestGapMs(own), "time")];
  });
  return [["URL", "requests", "failed", "longest gap"], ...rows];
}

function taskTable(record: DrillRecord): Table {
  const rows = record.loss.Tasks.filter(isExpected).map((task) => {
    const afterMs = replacedInMs(record, task);
    const seen =
      afterMs === Infinity
        ? ["no node", "–"]
        : [record.replacements.get(task.Name)?.host ?? "", formatFigure(afterMs, "time")];
    return [task.Name, task.To ?? "no node", ...seen];
  });
  return [["task", "predicted", "ran on", "after"], ...rows];
}

/** The task of a global service has no other node, and a drill ends before any recovery begins. */
function isExpected({ Outcome }: LostTask): boolean {
  return Outcome !== "ends" && Outcome !== "recovers";
}

/** Returns Infinity if the task was not replaced while the node was isolated. */
export function replacedInMs({ isolation, replacements }: DrillRecord, { Name }: LostTask): number {
  const { atMs = Infinity } = replacements.get(Name) ?? {};
  return atMs <= isolation.untilMs ? atMs - isolation.atMs : Infinity;
}
