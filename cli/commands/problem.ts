/** `skep problem`: what needs a person, now and in the last 30 days. */
import type { JsonText } from "../../shared/docker-api/json-text.js";
import type { AdvanceSilence, Problem } from "../../shared/docker-api/problem.js";
import { printable } from "../../shared/printable-text.js";
import {
  AT_LEAST_ONE_ARGUMENT,
  type Command,
  defineCommand,
  NO_ARGUMENTS,
  ONE_ARGUMENT,
} from "../command.js";
import { printLine } from "../context.js";
import { type Client, parseResponse } from "../daemon/client.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { BadValueError, UsageError } from "../errors.js";
import { parseDuration } from "../flags/amounts.js";
import { namesOf } from "../flags/completion-sources.js";
import { daysAsHours } from "../flags/days-as-hours.js";
import { single } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { humanDuration, shortId } from "../output/human.js";
import { INSPECT_FLAGS, printInspected } from "../output/inspect.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";
import { layoutFor, problemLines, problemState, timeAgo } from "../status/problem-text.js";

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the open problems",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    all: toggle("Also list the problems that have closed in the last 30 days", { short: "a" }),
    format: LIST_FORMAT_FLAG,
    quiet: toggle("Only display IDs", { short: "q" }),
  },
  async run({ client, clock, stdout }, { flags }) {
    const problems = await (flags.all === true ? listAll(client) : listOpen(client));
    await printList(stdout, problemView(clock.wallMs()), problems, {
      format: flags.format,
      ids: flags.quiet === true ? "only" : "with-columns",
    });
  },
});

const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Show open or closed problems, with all their effects and last lines",
  synopsis: "[OPTIONS] PROBLEM [PROBLEM...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("problem"),
  flags: INSPECT_FLAGS,
  async run(context, { args, flags }) {
    const problems = await listAll(context.client);
    const layout = layoutFor(context, "all");
    await printInspected(context.stdout, flags, {
      references: args,
      type: "any",
      fetch: (reference) =>
        Promise.resolve(JSON.stringify(findProblem(problems, reference)) as JsonText<Problem>),
      renderPage: (answer) =>
        Promise.resolve(`${problemLines(parseResponse(answer), layout).join("\n")}\n`),
    });
  },
});

const silenceCommand = defineCommand({
  name: "silence",
  summary: "Stop counting a known problem for a time",
  synopsis: "--for DURATION PROBLEM",
  arguments: ONE_ARGUMENT,
  completion: namesOf("problem"),
  flags: {
    for: single("duration", "Length of the silence, such as 2h or 7d; at most 30d", parseSilence),
  },
  async run({ client, stdout }, { args: [reference = ""], flags }) {
    if (flags.for === undefined)
      throw new UsageError("say how long the silence lasts, such as with --for 2h or --for 7d");
    const silenced = await silence(client, reference, flags.for);
    const until = silenced.SilencedUntil?.replace(/\.\d+/, "") ?? "";
    if ("Cause" in silenced)
      printLine(stdout, `Silenced until ${until}: ${printable(silenced.Cause)}`);
    else
      printLine(
        stdout,
        `${reference} has no open problem. Its warnings are silenced until ${until}, but a critical problem is reported.`,
      );
  },
});

const unsilenceCommand = defineCommand({
  name: "unsilence",
  summary: "End the silence of a problem",
  synopsis: "PROBLEM",
  arguments: ONE_ARGUMENT,
  completion: namesOf("problem"),
  flags: {},
  async run({ client, stdout }, { args: [reference = ""] }) {
    const ended = await silence(client, reference, 0);
    const subject = "Cause" in ended ? printable(ended.Cause) : `the warnings about ${reference}`;
    printLine(stdout, `No longer silenced: ${subject}`);
  },
});

export const PROBLEM_COMMANDS: readonly Command[] = [
  inspectCommand,
  listCommand,
  silenceCommand,
  unsilenceCommand,
];

async function listOpen(client: Client): Promise<readonly Problem[]> {
  const { Open } = await client
    .request("GET /skep/v1/problems")
    .catch(explainMissingRoute("problems and operations"));
  return Open;
}

async function listAll(client: Client): Promise<readonly Problem[]> {
  const open = await listOpen(client);
  const closed = await client.request("GET /skep/v1/problems/history");
  // A problem may close between the two requests.
  const closedIds = new Set(closed.map(({ ID }) => ID));
  return [...open.filter(({ ID }) => !closedIds.has(ID)), ...closed];
}

function silence(
  client: Client,
  id: string,
  durationNs: number,
): Promise<AdvanceSilence | Problem> {
  return client
    .request("POST /skep/v1/problems/:id/silence", {
      id,
      body: { For: durationNs, InAdvance: true },
    })
    .catch(explainMissingRoute("problems and operations"));
}

/** A subject's name stands for its open problem, or else for the one that has closed last. */
function findProblem(problems: readonly Problem[], reference: string): Problem {
  const named = problems.filter(({ Subject }) => Subject.Name === reference);
  let found = named.filter(({ ClosedAt }) => ClosedAt === undefined);
  if (found.length === 0) found = named.slice(0, 1);
  if (found.length === 0) found = problems.filter(({ ID }) => ID.startsWith(reference));
  const [first] = found;
  if (first === undefined || reference === "")
    throw new UsageError(`problem ${reference} not found: see \`skep problem ls --all\``);
  if (found.length === 1) return first;
  const choices = found.map(({ ID, Kind }) => `${shortId(ID)} (${Kind})`);
  throw new UsageError(`${reference} matches several problems: ${choices.join(", ")}`);
}

function parseSilence(text: string): number {
  const durationNs = parseDuration(daysAsHours(text));
  if (durationNs <= 0) throw new BadValueError("must be longer than 0");
  return durationNs;
}

function problemView(wallMs: number): ListView<Problem> {
  const duration = ({ ClosedAt, Since }: Problem): string =>
    humanDuration((ClosedAt === undefined ? wallMs : Date.parse(ClosedAt)) - Date.parse(Since));
  return {
    fields: {
      ID: { header: "ID", of: ({ ID }) => ID },
      Kind: { header: "KIND", of: ({ Kind }) => Kind },
      Subject: { header: "SUBJECT", of: ({ Subject }) => Subject.Name },
      Severity: { header: "SEVERITY", of: ({ Severity }) => Severity },
      State: { header: "STATE", of: problemState },
      Since: { header: "SINCE", of: ({ Since }) => Since },
      Duration: { header: "DURATION", of: duration },
      ClosedAt: { header: "CLOSED AT", of: ({ ClosedAt = "" }) => ClosedAt },
      SilencedUntil: { header: "SILENCED UNTIL", of: ({ SilencedUntil = "" }) => SilencedUntil },
      Cause: { header: "CAUSE", of: ({ Cause }) => Cause },
      Remedy: { header: "REMEDY", of: ({ Remedy }) => Remedy },
    },
    columns: [
      { header: "ID", of: ({ ID }) => shortId(ID) },
      "Severity",
      {
        header: "STATE",
        of: (problem) =>
          problem.ClosedAt === undefined
            ? problemState(problem)
            : `closed after ${duration(problem).toLowerCase()}`,
      },
      { header: "BEGAN", of: ({ Since }) => timeAgo(Since, wallMs) },
      "Cause",
    ],
  };
}
