/** `skep deploy`: deploys the Compose project of a folder, with what `skep stack deploy` ignores. */
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { UsageError } from "../errors.js";
import { namesOf } from "../flags/completion-sources.js";
import { text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { DEPLOY_FLAGS } from "../stacks/deploy-flags.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";

export const deployCommand = defineCommand({
  name: "deploy",
  summary: "Build and deploy the Compose project of this directory",
  synopsis: "[OPTIONS] [STACK]",
  arguments: AT_MOST_ONE_ARGUMENT,
  completion: namesOf("stack"),
  flags: {
    ...DEPLOY_FLAGS,
    "build-log": toggle("Show the logs of builds and pushes, also if they succeed"),
    "build-on": text("Build with the engine of this node, instead of your own Docker", {
      completion: namesOf("node"),
    }),
    "project-name": PROJECT_FLAGS["project-name"],
  },
  async run(context, { flags, args: [argument] }) {
    if (argument !== undefined && flags["project-name"] !== undefined)
      throw new UsageError("the argument names the stack, as -p does: give only one of them");
    const stackName = argument ?? flags["project-name"];
    // Help and completion start faster without what reads Compose files.
    const { checkRecipes } = await import("../recipes/check-recipes.js");
    const { checkRenamedStack, checkStackName } = await import("../stacks/check-stack-name.js");
    const { buildStack, deploy } = await import("../stacks/deploy.js");
    const { withDeployedRecipes } = await import("../recipes/deployed-recipes.js");
    const { readForCluster } = await import("../stacks/read-for-cluster.js");
    const { fullReport } = await import("../stacks/releases/reports.js");
    const { withRollbackGuard } = await import("../stacks/releases/rollback-guard.js");
    await withRollbackGuard(context, { stackName, flags }, async (attempt) => {
      const project = await readForCluster(context, flags, { stackName });
      await attempt?.update({ stacks: [project.name.trim()] });
      checkRecipes(context, project.composePaths, flags);
      if (argument !== undefined) await checkStackName(context, project, flags);
      if (stackName === undefined) await checkRenamedStack(context, project, flags);
      const compared = await withDeployedRecipes(context.client, project, flags);
      const built = await buildStack(context, compared, flags);
      await deploy(context, built, fullReport(context, flags), attempt);
    });
  },
});
