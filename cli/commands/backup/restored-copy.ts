/** The commands that create a restored copy of a service, and that make its data the live data. */
import { printable } from "../../../shared/printable-text.js";
import type { Query } from "../../../shared/route-request.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet, FlagValues } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { DETACH_FLAG, findStatus, listBackups, report } from "./follow.js";

export const DISCARD_FLAG = {
  "discard-current": toggle("Overwrite replicated or shared data without backing it up first"),
} satisfies FlagSet;

/** @throws UsageError, PartialFailureError */
export async function restoreBeside(
  context: CommandContext,
  [id = "", ...others]: readonly string[],
  query: Query,
  flags: FlagValues<typeof DETACH_FLAG & typeof DISCARD_FLAG>,
): Promise<void> {
  const { client, stdout } = context;
  if (others.length > 0) throw new UsageError("--beside takes one volume");
  if (flags["discard-current"] === true)
    throw new UsageError("--beside and --discard-current are mutually exclusive");
  const begun = await client.request("POST /skep/v1/backups/:id/restore-beside", { id, query });
  await report(context, id, begun, flags);
  const { Name = id, RestoredCopy } = findStatus(await listBackups(client), id) ?? {};
  if (RestoredCopy === undefined) return;
  const { ServiceName } = RestoredCopy;
  const lines = [
    "The live data is unchanged.",
    `To read the copy:          skep exec ${ServiceName} COMMAND`,
    `To make it the live data:  skep backup replace ${Name}`,
    `To remove it:              skep service rm ${ServiceName}`,
  ];
  for (const line of lines) printLine(stdout, printable(line));
}

export const replaceCommand = defineCommand({
  name: "replace",
  summary: "Replace the live data by the copy of `restore --beside`, and keep what it replaces",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("backup"),
  destroys: true,
  flags: { ...DETACH_FLAG, ...DISCARD_FLAG, ...YES_FLAG },
  async run(context, { args: [id = ""], flags }) {
    const { client } = context;
    const copy = findStatus(await listBackups(client), id)?.RestoredCopy;
    if (copy !== undefined && shouldConfirm(context, flags)) {
      const fate = flags["discard-current"] === true ? "will be lost" : "stays only in a kept copy";
      const question = `This replaces ${id} by ${copy.Source}. What was written since ${fate}. Continue?`;
      await confirm(context, printable(question), "nothing was replaced");
    }
    const query = { "discard-current": flags["discard-current"] };
    const begun = await client.request("POST /skep/v1/backups/:id/replace", { id, query });
    await report(context, id, begun, flags);
  },
});
