/** `skep volume convert PATH`: a deployment in which a volume with its files takes the place of a host's directory. */
import { posix } from "node:path";

import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../../confirm.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { DEPLOY_FLAGS } from "../../stacks/deploy-flags.js";
import { FILE_FLAGS, PROJECT_FLAGS } from "../../stacks/file-flags.js";

export const convertCommand = defineCommand({
  name: "convert",
  summary: "Deploy the project of this directory with a volume in place of a directory of a host",
  synopsis: "[OPTIONS] PATH",
  arguments: ONE_ARGUMENT,
  flags: { ...PROJECT_FLAGS, ...FILE_FLAGS, ...YES_FLAG, plan: DEPLOY_FLAGS.plan },
  async run(context, { flags, args: [given = ""] }) {
    if (!posix.isAbsolute(given))
      throw new UsageError(`${given} is not the absolute path of a host`);
    const path = posix.resolve(given);
    // Help and completion start faster without what reads Compose files.
    const { buildStack, deploy } = await import("../../stacks/deploy.js");
    const { withDeployedRecipes } = await import("../../recipes/deployed-recipes.js");
    const { readForCluster } = await import("../../stacks/read-for-cluster.js");
    const { fullReport } = await import("../../stacks/releases/reports.js");
    const project = await readForCluster(context, flags, { stackName: flags["project-name"] });
    // A tag that has moved would make this a deployment of another version.
    const deployFlags = { ...flags, "resolve-image": "changed" } as const;
    const compared = await withDeployedRecipes(context.client, project, {});
    const built = await buildStack(context, compared, deployFlags, path);
    const question = `The services of ${path} will be stopped while it is copied. Continue?`;
    if (flags.plan !== true && shouldConfirm(context, flags))
      await confirm(context, question, "nothing was converted");
    await deploy(context, built, fullReport(context, {}), undefined);
    if (flags.plan !== true && !context.interrupted.aborted)
      printLine(context.stdout, `${path} stays on its host, and is no longer used.`);
  },
});
