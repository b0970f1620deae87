/** `skep system`: what `skep --host ssh://…` runs on the other host. */
import { addAbortSignal, type Readable } from "node:stream";

import { onAbort } from "../../shared/async/signals.js";
import { type Command, defineCommand, NO_ARGUMENTS } from "../command.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { type Daemon, serveMultiplexed, takeOffer } from "../daemon/multiplexing.js";
import { DaemonUnreachableError } from "../errors.js";

const dialStdioCommand = defineCommand({
  name: "dial-stdio",
  summary: "Connect the standard input and output to skepd, for clients that come through SSH",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run(context) {
    const { client, clock, stdout } = context;
    const input = context.input.open();
    const write = (chunk: Buffer): void => stdout.write(chunk);
    const unlisten = onAbort(context.interrupted, () => input.destroy());
    try {
      if (await takeOffer(input)) await serveMultiplexed({ input, write }, daemonOf(client), clock);
      else await passOn(context, input);
    } finally {
      unlisten();
      input.destroy();
    }
  },
});

export const SYSTEM_COMMANDS: readonly Command[] = [dialStdioCommand];

function daemonOf(client: Client): Daemon {
  return {
    connect: () => client.connect(),
    // Any response will do. `client.check` would wait for a socket that is missing.
    probe: () =>
      new Promise((resolve) => {
        client
          .open({ path: "/healthz", headers: { connection: "close" } })
          .on("response", (response) => resolve(void response.resume()))
          .on("error", (cause) =>
            resolve(new DaemonUnreachableError(client.address, { cause }).message),
          )
          .end();
      }),
  };
}

async function passOn(
  { client, interrupted, stdout }: CommandContext,
  input: Readable,
): Promise<void> {
  const connection = input.pipe(addAbortSignal(interrupted, client.connect()));
  try {
    for await (const chunk of connection as AsyncIterable<Buffer>) {
      stdout.write(chunk);
      await stdout.drained();
    }
  } catch (cause) {
    interrupted.throwIfAborted();
    if ((cause as NodeJS.ErrnoException).syscall === undefined) throw cause;
    throw new DaemonUnreachableError(client.address, { cause });
  }
}
