/** `skep system`: what `skep --host ssh://…` runs on the other host. */
import { type Command, defineCommand, NO_ARGUMENTS } from "../command.js";
import { DaemonUnreachableError } from "../errors.js";

const dialStdioCommand = defineCommand({
  name: "dial-stdio",
  summary: "Connect the standard input and output to skepd, for clients that come through SSH",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, input, stdout }) {
    const connection = client.connect();
    const source = input.open();
    source.pipe(connection);
    try {
      for await (const chunk of connection as AsyncIterable<Buffer>) {
        stdout.write(chunk);
        await stdout.drained();
      }
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).syscall === undefined) throw cause;
      throw new DaemonUnreachableError(client.address, { cause });
    } finally {
      source.destroy();
    }
  },
});

export const SYSTEM_COMMANDS: readonly Command[] = [dialStdioCommand];
