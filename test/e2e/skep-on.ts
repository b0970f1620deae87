/** The `skep` command line, connected to a host of a laboratory. */
import { SKEP } from "../../deploy/lab/built-programs.js";
import type { LabHost } from "../../deploy/lab/layout.js";
import { type CommandLine, commandLine } from "../setup/command-line.js";

export function skepOn({ skepSocket }: LabHost, variables: NodeJS.ProcessEnv = {}): CommandLine {
  const env = { ...process.env, ...variables, SKEP_HOST: `unix://${skepSocket}` };
  return commandLine([process.execPath, SKEP], env);
}
