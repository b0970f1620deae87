/** `--help`: usage, flags and subcommands, wrapped to the width of the terminal. */
import type { Command, Example } from "../command.js";
import type { Flag, FlagSet } from "../flags/flag.js";
import { wrap, wrapMessage } from "../output/wrap.js";
import { caveatOf } from "./caveats.js";
import { examplesOf } from "./examples.js";
import { GET_STARTED, SITE_COMMANDS, SUBJECTS } from "./first-page.js";
import { restoreChoices } from "./restoring.js";

/** The width without a terminal, and the maximum in one: longer lines are hard to read. */
const WIDTH_MAX = 80;
/** A group shows the first examples of its commands. */
const GROUP_EXAMPLES = 3;

export function commandHelp(commandPath: string, command: Command, width: number): string {
  const parentPath = commandPath.slice(0, commandPath.lastIndexOf(" "));
  const names = [command.name, ...command.aliases].map((name) => `${parentPath} ${name}`);
  return sections([
    `Usage:  ${commandPath}${command.synopsis === "" ? "" : ` ${command.synopsis}`}`,
    command.summary,
    wrapMessage(caveatOf(commandPath) ?? "", WIDTH_MAX).join("\n"),
    restoreChoices(commandPath),
    exampleList("Examples", examplesOf(commandPath)),
    names.length > 1 ? `Aliases:\n  ${names.join(", ")}` : "",
    Object.keys(command.flags).length > 0 ? `Options:\n${flagList(command.flags, width)}` : "",
  ]);
}

export interface Entry {
  readonly name: string;
  readonly summary: string;
}

export function nounHelp(commandPath: string, summary: string, commands: readonly Entry[]): string {
  return sections([
    `Usage:  ${commandPath} COMMAND`,
    summary,
    exampleList("Examples", examplesOf(commandPath).slice(0, GROUP_EXAMPLES)),
    `Commands:\n${entryList(commands.toSorted((a, b) => (a.name < b.name ? -1 : 1)))}`,
    `Run '${commandPath} COMMAND --help' for more information on a command.`,
  ]);
}

/**
 * Programs find the commands under Docker's two headings, so the subjects are no headings.
 * The `short` page has only the commands that a site needs.
 */
export function programHelp(
  commands: readonly Entry[],
  globalFlags: FlagSet,
  { length, width }: { readonly length: "short" | "full"; readonly width: number },
): string {
  const forSite = Object.entries(SITE_COMMANDS).map(([title, purposes]) => ({
    title,
    entries: Object.entries(purposes).map(([name, summary]) => ({ name, summary })),
  }));
  const bySubject = Object.entries(SUBJECTS).map(([title, names]) => ({
    title,
    entries: names.flatMap((name) => commands.filter((entry) => entry.name === name)),
  }));
  const isShort = length === "short";
  return sections([
    "Usage:  skep [OPTIONS] COMMAND",
    "Run Compose projects and services on a cluster of hosts",
    exampleList("Get Started", GET_STARTED),
    `Commands:\n${subjectList(forSite)}`,
    isShort ? "" : `Management Commands:\n${subjectList(bySubject)}`,
    isShort ? "" : `Global Options:\n${flagList(globalFlags, width)}`,
    [
      ...(isShort ? ["Run 'skep help all' for the other commands and the global options."] : []),
      "Run 'skep COMMAND --help' for the options of a command, and for examples.",
      "Run 'skep docs' for the manual, or 'skep docs WORDS' to search it.",
    ].join("\n"),
  ]);
}

function subjectList(
  subjects: readonly { readonly title: string; readonly entries: readonly Entry[] }[],
): string {
  const nameWidth = widestName(subjects.flatMap(({ entries }) => entries));
  return subjects
    .map(({ entries, title }) => ` ${title}\n${entryList(entries, nameWidth)}`)
    .join("\n\n");
}

function exampleList(heading: string, examples: readonly Example[]): string {
  const shown = examples.map(([comment, line]) => `  # ${comment}\n  ${line}`);
  return shown.length === 0 ? "" : `${heading}:\n${shown.join("\n\n")}`;
}

function sections(parts: readonly string[]): string {
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

function entryList(entries: readonly Entry[], nameWidth = widestName(entries)): string {
  return entries.map(({ name, summary }) => `  ${name.padEnd(nameWidth)}  ${summary}`).join("\n");
}

function widestName(entries: readonly Entry[]): number {
  return Math.max(...entries.map(({ name }) => name.length));
}

function flagList(flags: FlagSet, width: number): string {
  const former: [string, Flag<unknown>][] = [];
  for (const [name, flag] of Object.entries(flags)) {
    if (flag.formerName === undefined) continue;
    former.push([
      flag.formerName,
      { ...flag, summary: `Former name of --${name}: ${flag.summary}` },
    ]);
  }
  const rows = [...Object.entries(flags), ...former]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, flag]) => ({ left: leftColumn(name, flag), summary: flag.summary }));
  const leftWidth = Math.max(...rows.map(({ left }) => left.length)) + 3;
  const summaryWidth = Math.max(20, Math.min(width, WIDTH_MAX) - leftWidth);
  return rows
    .flatMap(({ left, summary }) =>
      wrap(summary, summaryWidth).map((line, index) =>
        `${(index === 0 ? left : "").padEnd(leftWidth)}${line}`.trimEnd(),
      ),
    )
    .join("\n");
}

function leftColumn(name: string, flag: Flag<unknown>): string {
  const short = flag.short === undefined ? "    " : `-${flag.short}, `;
  return `  ${short}--${name}${flag.valueType === undefined ? "" : ` ${flag.valueType}`}`;
}
