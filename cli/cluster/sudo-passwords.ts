/** Gets the passwords for `sudo` on the hosts, from a file or from the user. */
import { type CommandContext, printLine } from "../context.js";
import { type FlagSet, type FlagValues, text } from "../flags/flag.js";
import type { AskPassword } from "./ssh-host.js";

/** After the previous host's password has been tried, the user may type this many for a host. */
const PASSWORD_PROMPTS = 2;

export const SUDO_FLAGS = {
  "sudo-password-file": text(
    "Read the password for sudo from this file (- for the standard input), instead of asking for it",
  ),
} satisfies FlagSet;

/** Hosts usually share a password, so the last one that the user has typed is tried first. */
export function sudoPasswords(
  context: CommandContext,
  flags: FlagValues<typeof SUDO_FLAGS>,
): AskPassword {
  const file = flags["sudo-password-file"];
  let password = file === undefined ? undefined : (context.readText(file).split(/\r?\n/)[0] ?? "");
  let typedFor = "";
  return async (label, attempt) => {
    if (attempt === 1 && password !== undefined) return password;
    if (file !== undefined || !context.input.isTerminal || attempt > 1 + PASSWORD_PROMPTS)
      return undefined;
    if (typedFor === label) printLine(context.stderr, `${label} has refused that password.`);
    typedFor = label;
    password = await context.ask(`Password for sudo on ${label}`, "hidden");
    return password;
  };
}
