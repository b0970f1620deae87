/** `skep stack deploy`: creates or updates a stack, and waits until its services run. */
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import { DEPLOY_FLAGS } from "../../stacks/deploy-flags.js";

export const deployCommand = defineCommand({
  name: "deploy",
  aliases: ["up"],
  summary: "Deploy a new stack or update an existing stack",
  synopsis: "[OPTIONS] [STACK]",
  arguments: AT_MOST_ONE_ARGUMENT,
  completion: namesOf("stack"),
  flags: DEPLOY_FLAGS,
  async run(context, { flags, args: [stackName] }) {
    // The other commands for stacks start faster without what reads Compose files.
    const { checkRecipes } = await import("../../recipes/check-recipes.js");
    const { buildStack, deploy } = await import("../../stacks/deploy.js");
    const { readProject } = await import("../../stacks/read-project.js");
    const { dockerReport } = await import("../../stacks/releases/reports.js");
    const { withRollbackGuard } = await import("../../stacks/releases/rollback-guard.js");
    const reading = { stackName, dialect: "stack", interpolation: "replace-variables" } as const;
    await withRollbackGuard(context, { stackName, flags }, async (attempt) => {
      const project = readProject(context, flags, reading);
      await attempt?.update({ stacks: [project.name.trim()] });
      checkRecipes(context, project.composePaths, flags);
      const built = await buildStack(context, project, flags);
      await deploy(context, built, dockerReport(context, flags), attempt);
    });
  },
});
