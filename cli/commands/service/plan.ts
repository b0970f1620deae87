/** `skep service plan`: the former way to say `--plan`. */
import type { Command, CommandGroup } from "../../command.js";
import { createCommand } from "./create.js";
import { updateCommand } from "./update.js";

export const PLAN_COMMANDS: CommandGroup = {
  kind: "group",
  name: "plan",
  summary: "Former way to run create or update with --plan",
  load: () => Promise.resolve([createCommand, updateCommand].map(withPlan)),
};

function withPlan(command: Command): Command {
  return {
    ...command,
    summary: `Show what \`service ${command.name}\` would do with the same flags`,
    execute: (context, words, path) => command.execute(context, ["--plan", ...words], path),
  };
}
