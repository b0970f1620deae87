/** `skep swarm update`: changes the swarm's settings. */
import { TRUST } from "../../../shared/model/settings/table/trust.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { settingFlags, withSettingFlags } from "../../flags/settings.js";
import { SPEC_FLAGS, withSettings } from "./spec-flags.js";
import { printUnlockKey } from "./unlock-instructions.js";

export const updateCommand = defineCommand({
  name: "update",
  summary: "Update the swarm",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { ...SPEC_FLAGS, ...settingFlags(TRUST.settings) },
  async run(context, { flags }) {
    const { client, stdout } = context;
    if (Object.keys(flags).length === 0) {
      throw new UsageError("nothing to change (see 'skep swarm update --help')");
    }
    const { Version: version, Spec: before } = await client.request("GET /swarm");
    const body = withSettingFlags(context, withSettings(before, flags), TRUST.settings, flags);
    await client.request("POST /swarm/update", { query: { version: version.Index }, body });
    printLine(stdout, "Swarm updated.");
    const wasLocked = before.EncryptionConfig?.AutoLockManagers === true;
    if (flags.autolock === true && !wasLocked) await printUnlockKey({ client, stdout });
  },
});
