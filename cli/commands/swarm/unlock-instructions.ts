/** Prints the unlock key of a swarm with autolock, and what to do with it. */
import type { UnlockKeyResponse } from "../../../shared/docker-api/swarm-spec.js";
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
  const fetchKey = (): Promise<UnlockKeyResponse> => client.call("GET", "/swarm/unlockkey");
  const { UnlockKey: key } = await fetchKey();
  if (key === "") return false;
  stdout.write(format(key));
  // The manager answers again once it has recorded that the key was shown.
  await unless("failed", fetchKey());
  return true;
}

export function unlockInstructions(key: string): string {
  return (
    "To unlock a manager of this swarm after it restarts, run 'skep swarm unlock' there\n" +
    `and enter the following key:\n\n    ${key}\n\n` +
    "Keep this key in a password manager: if it is lost, managers that have restarted cannot be unlocked.\n"
  );
}
