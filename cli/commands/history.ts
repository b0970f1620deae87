/** `skep history`: lists the releases of a project's stack, or shows one of them. */
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { findReleases, releaseNumber } from "../stacks/releases/find-releases.js";
import { historyView, releasePage } from "../stacks/releases/history-view.js";

export const historyCommand = defineCommand({
  name: "history",
  summary: "List the releases of this project, or show one",
  synopsis: "[OPTIONS] [RELEASE]",
  arguments: AT_MOST_ONE_ARGUMENT,
  flags: { ...PROJECT_FLAGS, format: LIST_FORMAT_FLAG },
  async run(context, { flags, args }) {
    const { client, clock, stdout } = context;
    const { format } = flags;
    const number = releaseNumber(args[0]);
    const { currentStack } = await import("../stacks/current-stack.js");
    const stack = currentStack(context, flags);
    const releases = await findReleases(client, stack);
    const shown = releases
      .filter((release) => number === undefined || release.Number === number)
      .reverse();
    const [first] = shown;
    if (first === undefined) throw new UsageError(`stack ${stack} has no release ${number ?? ""}`);
    if (format === "json") for (const release of shown) printLine(stdout, JSON.stringify(release));
    else if (number !== undefined && format === undefined)
      stdout.write(releasePage(first, releases));
    else
      await printList(stdout, historyView(releases, clock.wallMs()), shown, {
        format,
        ids: "with-columns",
      });
  },
});
