/** `skep swarm unlock-key`: prints or rotates the key that unlocks managers. */
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { printUnlockKey, unlockInstructions } from "./unlock-instructions.js";

const FLAGS = {
  quiet: toggle("Only display the key", { short: "q" }),
  rotate: toggle("Rotate the unlock key"),
} satisfies FlagSet;

export const unlockKeyCommand = defineCommand({
  name: "unlock-key",
  summary: "Show or rotate the key that unlocks managers",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run({ client, stdout }, { flags }) {
    if (flags.rotate === true) {
      const { Version: version, Spec: body } = await client.request("GET /swarm");
      if (body.EncryptionConfig?.AutoLockManagers !== true) {
        throw new UsageError("cannot rotate because autolock is not turned on");
      }
      const query = { version: version.Index, rotateManagerUnlockKey: true };
      await client.request("POST /swarm/update", { query, body });
      if (flags.quiet !== true) printLine(stdout, "Successfully rotated manager unlock key.\n");
    }
    const format = flags.quiet === true ? (key: string): string => `${key}\n` : unlockInstructions;
    if (!(await printUnlockKey({ client, stdout }, format)))
      throw new UsageError("no unlock key is set");
  },
});
