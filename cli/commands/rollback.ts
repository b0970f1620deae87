/** `skep rollback`: returns a project's stack to an earlier release. */
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../command.js";
import { UsageError } from "../errors.js";
import { toggle } from "../flags/numbers.js";
import { SHOW_VALUES_FLAG } from "../flags/show-values.js";
import { DEPLOY_FLAGS } from "../stacks/deploy-flags.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { findReleases, releaseNumber } from "../stacks/releases/find-releases.js";
import { ALLOW_OUTDATED_FLAG } from "./volume/outdated-flag.js";

const { plan, quiet, timeout } = DEPLOY_FLAGS;

export const rollbackCommand = defineCommand({
  name: "rollback",
  summary: "Return this project to an earlier release",
  synopsis: "[OPTIONS] [RELEASE]",
  arguments: AT_MOST_ONE_ARGUMENT,
  flags: {
    ...PROJECT_FLAGS,
    ...ALLOW_OUTDATED_FLAG,
    "restore-data": toggle(
      "Restore the snapshot of the release's data, and keep the newer data as a copy",
    ),
    ...SHOW_VALUES_FLAG,
    plan,
    quiet,
    timeout,
  },
  async run(context, { flags, args }) {
    const to = releaseNumber(args[0]);
    const { currentStack } = await import("../stacks/current-stack.js");
    const { checkAfterAttempts, planRollback, rollBack } =
      await import("../stacks/releases/roll-back.js");
    const stack = currentStack(context, flags);
    const startedAtMs = context.clock.wallMs();
    const releases = await findReleases(context.client, stack);
    // The manager would report a missing release only after the wait for another deployment.
    if (to !== undefined && !releases.some((release) => release.Number === to))
      throw new UsageError(
        `stack ${stack} has no release ${to}: choose one from \`skep history -p ${stack}\``,
      );
    const allowsOutdatedVolumes = flags["allow-outdated-volumes"] === true;
    const rollback = {
      stack,
      to,
      flags,
      allowsOutdatedVolumes,
      restoresData: flags["restore-data"] === true,
    };
    if (to === undefined) await checkAfterAttempts(context, rollback, startedAtMs, releases);
    if (flags.plan === true) {
      await planRollback(context, rollback);
      return;
    }
    await rollBack(context, rollback);
    const { noteIgnoredEdits } = await import("../stacks/ignored-edits.js");
    await noteIgnoredEdits(context, { command: "rollback", flags, stack });
  },
});
