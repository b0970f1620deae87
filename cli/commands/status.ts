/** `skep status`: whether everything is all right, on one screen and as an exit status. */
import { printableJson } from "../../shared/printable-text.js";
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { printLine } from "../context.js";
import { BadValueError, CommandStatusError, EXIT_FAILED } from "../errors.js";
import { words } from "../flags/completion-sources.js";
import { single } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { layoutFor } from "../status/problem-text.js";
import { readStatus } from "../status/read-status.js";
import { statusPage } from "../status/status-page.js";

/** Every other failure of `skep` is 1 too, so a script that tolerates warnings overlooks none. */
const EXIT_STATUSES = { unknown: EXIT_FAILED, warning: 2, critical: 3 };
const FORMATS = ["pretty", "json"];

export const statusCommand = defineCommand({
  name: "status",
  summary: "Show the cluster's problems, hosts, stacks and backups",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    all: toggle("Do not shorten lists and lines to fit on a screen", { short: "a" }),
    format: single(
      "string",
      "Format of the output: 'pretty' (the default) or 'json'",
      parseFormat,
      {
        completion: words(...FORMATS),
      },
    ),
  },
  async run(context, { flags }) {
    const { stdout } = context;
    const report = await readStatus(context);
    const { status } = report;
    if (flags.format === "json") {
      printLine(stdout, printableJson(JSON.stringify(status)));
    } else {
      const detail = flags.all === true ? "all" : "brief";
      stdout.write(statusPage(report, layoutFor(context, detail)));
    }
    if (status.State !== "ok") throw new CommandStatusError(EXIT_STATUSES[status.State]);
  },
});

function parseFormat(format: string): string {
  if (!FORMATS.includes(format)) throw new BadValueError("must be pretty or json");
  return format;
}
