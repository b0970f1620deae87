/** The screen of `skep status`: problems, hosts, stacks, backups, and what is missing for production. */
import type { ArchiveStatus } from "../../shared/docker-api/backups.js";
import type { HostSummary, StackSummary } from "../../shared/docker-api/overview.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import {
  headline,
  hostRemarks,
  isSilenced,
  releaseText,
  UNKNOWN_HEADLINE,
  usedShare,
  usedSpaceText,
} from "../../shared/model/status-text.js";
import { someOf } from "../../shared/model/verdict.js";
import type { Safeguard } from "../features/feature.js";
import { ellipsis } from "../output/human.js";
import { renderTable } from "../output/table.js";
import { type Layout, paragraph, problemLines, timeAgo } from "./problem-text.js";
import type { BackupSummary, KnownStatus, StatusReport, UnknownStatus } from "./read-status.js";

const PROBLEMS_IN_FULL = 3;
/** The limit of each list. With it, a healthy cluster of any size fits into 24 lines. */
const ROWS_SHOWN = 6;
/** The widest that the columns of a host after its name can be. */
const HOST_FIGURES_WIDTH = 57;
const NAME_WIDTH_MIN = 16;
const MEASURES = { cellWidthMin: 0, gap: 2 };

export function statusPage({ safeguards, status }: StatusReport, layout: Layout): string {
  const sections =
    status.State === "unknown"
      ? [unknownSection(status, layout)]
      : [
          ...problemSections(status, layout),
          hostSection(status.Hosts, layout),
          stackSection(status.Stacks, layout),
          [
            ...backupLines(status, layout),
            ...safeguards.flatMap((safeguard) => safeguardLines(safeguard, layout)),
            ...missingLines(status, layout),
          ],
        ];
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join("\n")}\n`)
    .join("\n");
}

function unknownSection({ Reason, Remedy }: UnknownStatus, layout: Layout): string[] {
  return [
    UNKNOWN_HEADLINE,
    ...Reason.split("\n").flatMap((line) => paragraph("  ", line, layout)),
    ...(Remedy === undefined ? [] : paragraph("  Remedy: ", Remedy, layout)),
  ];
}

function problemSections({ Pending, Problems }: KnownStatus, layout: Layout): string[][] {
  const counted = Problems.filter((problem) => !isSilenced(problem));
  const inFull = layout.detail === "all" ? Problems : counted.slice(0, PROBLEMS_IN_FULL);
  const others = Problems.filter((problem) => !inFull.includes(problem));
  const causes = [
    ...others.map((problem) => {
      const label = isSilenced(problem) ? "Silenced" : problem.Severity.toUpperCase();
      return paragraph(`${label}: `, problem.Cause, layout);
    }),
    ...Pending.map(({ Cause }) => paragraph("Pending: ", Cause, layout)),
  ];
  const { note, shown } = shorten(causes, layout);
  return [
    [headline({ Open: Problems, Pending })],
    ...inFull.map((problem) => problemLines(problem, layout)),
    [...shown.flat(), ...note],
  ];
}

function hostSection(hosts: readonly HostSummary[], layout: Layout): string[] {
  const { note, shown } = shorten(hosts, layout, worstHostFirst);
  const rows = shown.map((host) => [
    fitName(host.Name, layout),
    host.IsLeader ? "leader" : host.Role,
    hostState(host),
    usedSpaceText(host.Disk),
    usedSpaceText(host.Memory),
  ]);
  const remarks = shorten(hostRemarks(hosts), layout);
  return [
    ...tableLines([["HOST", "ROLE", "STATE", "DISK", "MEMORY"], ...rows]),
    ...note,
    ...remarks.shown.flatMap((remark) => paragraph("Note: ", remark, layout)),
    ...remarks.note,
  ];
}

function hostState({ Availability, State }: HostSummary): string {
  return State === "ready" && Availability !== "active" ? Availability : State;
}

function worstHostFirst(a: HostSummary, b: HostSummary): number {
  const fullness = ({ Disk, Memory }: HostSummary): number =>
    Math.max(usedShare(Disk), usedShare(Memory));
  if ((a.State === "ready") !== (b.State === "ready")) return a.State === "ready" ? 1 : -1;
  return fullness(b) - fullness(a);
}

function stackSection(stacks: readonly StackSummary[], layout: Layout): string[] {
  if (stacks.length === 0) return ["No stack is deployed."];
  const missing = ({ Desired, Running }: StackSummary): number => Desired - Running;
  const { note, shown } = shorten(stacks, layout, (a, b) => missing(b) - missing(a));
  const rows = shown.map((stack) => [
    fitName(stack.Name || "(no stack)", layout),
    `${stack.Running}/${stack.Desired}`,
    releaseText(stack),
    urlsText(stack.URLs, layout) + (stack.HasMaintenance ? ", in maintenance" : ""),
  ]);
  return [...tableLines([["STACK", "TASKS", "RELEASE", "URL"], ...rows]), ...note];
}

/** A URL is never cut, because it would then lead elsewhere. */
function urlsText(urls: readonly string[], { detail }: Layout): string {
  const [first = "-", ...others] = urls;
  if (others.length === 0) return first;
  return detail === "all" ? urls.join(" ") : `${first} (+${others.length})`;
}

function backupLines({ Backups }: KnownStatus, layout: Layout): string[] {
  if (!Backups.HasRepository) return [];
  return paragraph("Backups: ", describeBackups(Backups, layout), layout);
}

function safeguardLines({ line }: Safeguard, layout: Layout): string[] {
  return line === undefined ? [] : paragraph(`${line.label}: `, line.text, layout);
}

function missingLines({ Missing }: KnownStatus, layout: Layout): string[] {
  if (Missing.length === 0) return [];
  return [
    `Missing for production (${docsCommand("production")}):`,
    ...Missing.flatMap(({ Message }) => paragraph("- ", Message, layout)),
  ];
}

function describeBackups({ Volumes }: BackupSummary, { wallMs }: Layout): string {
  const archived = Volumes.filter(({ Archive }) => workingSpan(Archive) !== undefined);
  const lacking = Volumes.filter(
    (volume) => volume.LastGoodAt === undefined && !archived.includes(volume),
  );
  const copies = Volumes.map(({ RestoredCopy }) => RestoredCopy?.ServiceName).filter(
    (name) => name !== undefined,
  );
  const [oldest] = Volumes.filter(({ LastGoodAt }) => LastGoodAt !== undefined).sort(
    (a, b) => Date.parse(a.LastGoodAt ?? "") - Date.parse(b.LastGoodAt ?? ""),
  );
  const sentences = [`${Volumes.length} scheduled.`];
  if (oldest?.LastGoodAt !== undefined)
    sentences.push(
      `The least recent was taken ${timeAgo(oldest.LastGoodAt, wallMs)} (${oldest.Name}).`,
    );
  if (lacking.length > 0)
    sentences.push(`There is none yet of ${someOf(lacking.map(({ Name }) => Name))}.`);
  if (archived.length > 0) sentences.push(describeArchives(archived, wallMs));
  if (copies.length > 0) sentences.push(`A restored copy is left in ${someOf(copies)}.`);
  return sentences.join(" ");
}

/** An archive may have begun to fail since its last report, so none is called up to date. */
function describeArchives(volumes: BackupSummary["Volumes"], wallMs: number): string {
  const subject = `The archive of ${someOf(volumes.map(({ Name }) => Name))}`;
  const times = volumes.map(({ Archive }) => workingSpan(Archive)?.Reached);
  const known = times.filter((time) => time !== undefined);
  const [earliest] = known.toSorted((a, b) => Date.parse(a) - Date.parse(b));
  if (earliest === undefined || known.length < times.length) return `${subject} is on.`;
  return `${subject} has all commits until ${timeAgo(earliest, wallMs)}.`;
}

/** The span that got new commits at the time of the last report, unless that names a problem. */
function workingSpan(
  archive: ArchiveStatus | undefined,
): ArchiveStatus["Spans"][number] | undefined {
  if (archive === undefined || archive.Problem !== undefined) return undefined;
  return archive.Spans.find(({ To }) => To === undefined);
}

/** @param worstFirst decides which items of a long list are shown */
function shorten<T>(
  items: readonly T[],
  { detail }: Layout,
  worstFirst: (a: T, b: T) => number = () => 0,
): { readonly shown: readonly T[]; readonly note: readonly string[] } {
  if (detail === "all" || items.length <= ROWS_SHOWN) return { shown: items, note: [] };
  const shown = items.toSorted(worstFirst).slice(0, ROWS_SHOWN - 1);
  return { shown, note: [`and ${items.length - shown.length} more: see \`skep status --all\``] };
}

function fitName(name: string, { columns, detail }: Layout): string {
  if (detail === "all") return name;
  return ellipsis(name, Math.max(NAME_WIDTH_MIN, columns - HOST_FIGURES_WIDTH));
}

function tableLines(rows: readonly (readonly string[])[]): string[] {
  return renderTable(rows, MEASURES).trimEnd().split("\n");
}
