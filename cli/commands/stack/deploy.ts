/** `skep stack deploy`: creates or updates a stack, and waits until its services run. */
import { type ArgumentCount, defineCommand } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import { DEPLOY_FLAGS } from "../../stack/deploy-flags.js";

const NAME_OR_NONE: ArgumentCount = { min: 0, max: 1 };

export const deployCommand = defineCommand({
  name: "deploy",
  aliases: ["up"],
  summary: "Deploy a new stack or update an existing stack",
  synopsis: "[OPTIONS] [STACK]",
  arguments: NAME_OR_NONE,
  completion: namesOf("stack"),
  flags: DEPLOY_FLAGS,
  async run(context, { flags, args: [stackName] }) {
    // The other commands for stacks start faster without what reads Compose files.
    const { deploy } = await import("../../stack/deploy.js");
    await deploy(context, { stackName, flags });
  },
});
