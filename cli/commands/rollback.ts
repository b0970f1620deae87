/** `skep rollback`: returns a project's stack to an earlier release. */
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { DEPLOY_FLAGS } from "../stack/deploy-flags.js";
import { PROJECT_FLAGS } from "../stack/project-flags.js";
import { findReleases, releaseNumber } from "../stack/releases/find-releases.js";

const { plan, quiet, timeout } = DEPLOY_FLAGS;

export const rollbackCommand = defineCommand({
  name: "rollback",
  summary: "Return this project to an earlier release",
  synopsis: "[OPTIONS] [RELEASE]",
  arguments: AT_MOST_ONE_ARGUMENT,
  flags: { ...PROJECT_FLAGS, plan, quiet, timeout },
  async run(context, { flags, args }) {
    const to = releaseNumber(args[0]);
    const { currentStack } = await import("../stack/current-stack.js");
    const { planRollback, rollBack } = await import("../stack/releases/roll-back.js");
    const stack = currentStack(context, flags);
    // For its messages: an earlier manager answers the other routes only with "page not found".
    await findReleases(context.client, stack);
    if (flags.plan === true) await planRollback(context, { stack, to, flags });
    else await rollBack(context, { stack, to, flags });
  },
});
