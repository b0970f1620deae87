/** Asks the user for a line at the terminal, such as a password. */
import { createInterface } from "node:readline";
import { Writable } from "node:stream";

import { onAbort } from "../shared/async/signals.js";
import type { CommandContext } from "./context.js";
import { UsageError } from "./errors.js";

export function askAtTerminal(interrupted: AbortSignal): CommandContext["ask"] {
  return async (question, echo) => {
    const { stdin: input, stderr } = process;
    if (!input.isTTY) throw new UsageError(`cannot ask for "${question}" without a terminal`);
    const hidden = new Writable({ write: (_chunk, _encoding, done) => done() });
    const output = echo === "hidden" ? hidden : stderr;
    // In terminal mode, the kernel's own echo is turned off before the user can type an answer.
    const lines = createInterface({ input, output, terminal: true });
    stderr.write(`${question}: `);
    try {
      return await new Promise<string>((resolve, reject) => {
        lines.once("line", resolve);
        lines.once("close", () => reject(new UsageError(`no answer to "${question}"`)));
        lines.once("SIGINT", () => process.kill(process.pid, "SIGINT"));
        onAbort(interrupted, () => reject(interrupted.reason as Error));
      });
    } finally {
      lines.close();
      if (echo === "hidden") stderr.write("\n");
    }
  };
}
