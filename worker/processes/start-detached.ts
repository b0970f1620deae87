/** Starts programs that keep running when `skepd` exits. */
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";

import { type ProcessIdentity, startTimeOf, UNKNOWN_START } from "./process-identity.js";

/**
 * @param options.log path of the file for the program's output
 * @returns undefined if the program cannot be started
 */
export async function startDetached(
  [command, ...args]: readonly [string, ...string[]],
  { cwd, log }: { readonly cwd: string; readonly log: string },
): Promise<ProcessIdentity | undefined> {
  const output = openSync(log, "w");
  try {
    const child = spawn(command, args, {
      detached: true,
      stdio: ["ignore", output, output],
      cwd,
    });
    child.on("error", () => undefined); // without a pid, see below
    child.unref();
    const { pid } = child;
    if (pid === undefined) return undefined;
    return { pid, started: (await startTimeOf(pid)) ?? UNKNOWN_START };
  } finally {
    closeSync(output);
  }
}
