/** `skep drill`: what happens if a host is lost. */
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import { runLiveDrill } from "../drill/live-drill.js";
import { predictionPage } from "../drill/loss-page.js";
import { predictLosses } from "../drill/predict-losses.js";
import { BadValueError, CommandStatusError, EXIT_FAILED, UsageError } from "../errors.js";
import { positiveDuration } from "../flags/amounts.js";
import { namesOf, words } from "../flags/completion-sources.js";
import { type FlagSet, repeatable, single, text } from "../flags/flag.js";
import { parseUint, toggle } from "../flags/numbers.js";

const PORT_MAX = 65_535;

const LIVE_FLAGS = {
  "allow-takeover": toggle("With --live: go on although its volumes fail over to their standbys"),
  duration: positiveDuration("With --live: how long the node is isolated (default 30s)"),
  "ignore-min-available": toggle("With --live: go on although a service falls below its minimum"),
  "keep-port": repeatable(
    "port",
    "With --live: a TCP port of the host that stays open, besides 22",
    parsePort,
  ),
  report: text("With --live: the file for the report (default skep-drill-NODE.html)", {
    completion: { kind: "files" },
  }),
  url: repeatable("url", "With --live: a URL to probe (default: all routes)", parseUrl),
  yes: toggle("With --live: do not ask", { short: "y" }),
} satisfies FlagSet;

const FLAGS = {
  format: single("string", "Format of the result: 'text' (the default) or 'json'", parseFormat, {
    completion: words("text", "json"),
  }),
  label: text("Lose all nodes with the same value of this node label together (KEY or KEY=VALUE)"),
  live: toggle("Really isolate the node, measure what happens, and write a report"),
  strict: toggle("Exit with 1 unless the verdict is that everything survives"),
  verbose: toggle("Also list what happens to each task, volume and route"),
  ...LIVE_FLAGS,
} satisfies FlagSet;

export const drillCommand = defineCommand({
  name: "drill",
  summary: "Show what happens if a host is lost, or try it out",
  synopsis: "[OPTIONS] [NODE...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("node"),
  flags: FLAGS,
  async run(context, { args, flags }) {
    const { format, label, live, strict, verbose, ...liveFlags } = flags;
    if (live === true) {
      const [node, ...others] = args;
      if (node === undefined || others.length > 0 || label !== undefined)
        throw new UsageError("a live drill isolates exactly one node: skep drill --live NODE");
      await runLiveDrill(context, node, flags);
      return;
    }
    const [liveFlag] = Object.keys(liveFlags);
    if (liveFlag !== undefined) throw new UsageError(`--${liveFlag} needs --live`);
    const losses = await predictLosses(context.client, { node: args, label });
    context.stdout.write(
      format === "json"
        ? `${JSON.stringify(losses, undefined, 4)}\n`
        : predictionPage(losses, { wallMs: context.clock.wallMs(), verbose }),
    );
    if (losses.some(({ Survives, Verdict }) => !Survives || (strict && Verdict !== "survives")))
      throw new CommandStatusError(EXIT_FAILED);
  },
});

function parseFormat(input: string): string {
  if (input === "text" || input === "json") return input;
  throw new BadValueError("it must be text or json");
}

function parsePort(input: string): number {
  const port = parseUint(input);
  if (port >= 1 && port <= PORT_MAX) return port;
  throw new BadValueError(`a port is a number from 1 to ${PORT_MAX}`);
}

function parseUrl(input: string): string {
  if (/^https?:\/\//i.test(input) && URL.canParse(input)) return input;
  throw new BadValueError("it must be a URL that begins with http:// or https://");
}
