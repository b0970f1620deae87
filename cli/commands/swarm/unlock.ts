/** `skep swarm unlock`: asks for the unlock key, and unlocks this host's manager. */
import { decodeText } from "../../../shared/text-file.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import type { CommandContext } from "../../context.js";
import { UsageError } from "../../errors.js";

export const unlockCommand = defineCommand({
  name: "unlock",
  summary: "Unlock this manager after a restart",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run(context) {
    const { client } = context;
    const { Swarm: swarm } = await client.request("GET /info");
    const state = swarm?.LocalNodeState ?? "";
    if (state === "" || state === "inactive") {
      throw new UsageError("This node is not part of a swarm");
    }
    if (state !== "locked") throw new UsageError("swarm is not locked");
    const body = { UnlockKey: (await readKey(context)).trim() };
    await client.request("POST /swarm/unlock", { body });
  },
});

/** As in docker, the key can be piped in. */
async function readKey(context: CommandContext): Promise<string> {
  if (context.input.isTerminal) return await context.ask("Enter unlock key", "hidden");
  const [first = ""] = decodeText(await context.readInput(), "the standard input").split("\n");
  return first;
}
