/** Prints the unlock key of a swarm with autolock, and what to do with it. */
import type { CommandContext } from "../../context.js";
import { unless } from "../../optional-answer.js";

/**
 * Prints the key, and waits until it is the only one that opens this manager.
 * @returns false without autolock
 */
export async function printUnlockKey(
  { client, stdout }: Pick<CommandContext, "client" | "stdout">,
  format: (key: string) => string = unlockInstructions,
): Promise<boolean> {
  const fetchKey = async (): Promise<string> =>
    (await client.request("GET /swarm/unlockkey")).UnlockKey;
  let shown = "";
  // The manager answers the second request once it has recorded that the key was shown. Every
  // answer counts as shown, so a key from a rotation in between is printed too.
  for (let key = await fetchKey(); key !== "" && key !== shown;) {
    stdout.write(format(key));
    shown = key;
    key = (await unless("failed", fetchKey())) ?? shown;
  }
  return shown !== "";
}

export function unlockInstructions(key: string): string {
  return (
    "To unlock a manager of this swarm after it restarts, run 'skep swarm unlock' there\n" +
    `and enter the following key:\n\n    ${key}\n\n` +
    "Keep this key in a password manager: if it is lost, managers that have restarted cannot be unlocked.\n"
  );
}
