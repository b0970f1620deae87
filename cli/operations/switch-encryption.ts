/** Switches the encryption of a network, and waits until every host that is not down has followed. */
import { pause } from "../../shared/async/signals.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Encryption } from "../../shared/model/encryption-switch.js";
import { type CommandContext, printLine } from "../context.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";

const POLL_MS = SECOND_MS / 4;
/** A switch takes some seconds, and the leader gives up after 30 s if encrypted packets are lost. */
const WAIT_LIMIT_MS = 2 * MINUTE_MS;

/** @throws FailedPreconditionError unless the switch has happened */
export async function switchEncryption(
  context: CommandContext,
  name: string,
  to: Encryption,
): Promise<void> {
  const { client, clock, interrupted, stderr } = context;
  const isWanted = to === "on";
  await client
    .request("POST /skep/v1/networks/:id/encryption", { id: name, body: { Encrypted: isWanted } })
    .catch(explainMissingRoute("switches of encryption"));
  const deadlineMs = clock.nowMs() + WAIT_LIMIT_MS;
  for (;;) {
    const state = await client.request("GET /skep/v1/networks/:id/encryption", { id: name });
    if (!state.Switching) {
      if (state.Encrypted !== isWanted)
        throw new FailedPreconditionError(
          `network ${name} is ${state.Encrypted ? "" : "not "}encrypted: ${state.Failure ?? "another command has switched it back"}`,
        );
      const until = isWanted ? ". Tasks that still run there send clear text until then" : "";
      for (const host of state.DownNodes)
        printLine(
          stderr,
          `WARNING: host ${host} is down, and follows the change when it returns${until}`,
        );
      return;
    }
    if (clock.nowMs() >= deadlineMs)
      throw new FailedPreconditionError(
        `the switch of network ${name} has not ended, and goes on without this command: ${state.Waiting ?? "the leader has not continued it"}`,
      );
    await pause(clock, POLL_MS, interrupted);
    interrupted.throwIfAborted();
  }
}
