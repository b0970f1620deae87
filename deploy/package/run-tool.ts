/** Runs the programs that build a package. */
import { spawnSync } from "node:child_process";

import { PackageError } from "./package-error.js";

/**
 * @returns the standard output
 * @throws PackageError with the program's error output, if it is not installed or has failed
 */
export function runTool(
  [program, ...args]: readonly [string, ...string[]],
  variables: NodeJS.ProcessEnv = {},
): string {
  const env = { ...process.env, LC_ALL: "C", ...variables };
  const { error, status, stderr, stdout } = spawnSync(program, args, {
    env,
    encoding: "utf8",
  });
  if (error !== undefined) throw new PackageError(`cannot run ${program}: ${error.message}`);
  if (status !== 0) throw new PackageError(`${program} failed: ${stderr.trim() || stdout.trim()}`);
  return stdout;
}
