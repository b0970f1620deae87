/** A developer's `skep`, which has a Docker of its own, and talks to a manager of a laboratory. */
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { SKEP } from "../../deploy/lab/built-programs.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { type CommandLine, commandLine } from "../setup/command-line.js";
import { BUILDX, provideConda } from "../setup/conda.mjs";

export interface Workplace {
  /** The host whose engine is the developer's Docker. */
  readonly engine: string;
  /** `apart`: the engine has another loopback than `skep`, as with Docker Desktop. */
  readonly network?: "same" | "apart";
  readonly manager?: string;
  readonly env?: NodeJS.ProcessEnv;
}

export function developerOn(lab: Laboratory, workplace: Workplace): CommandLine {
  const { engine, env, manager = "host1", network = "same" } = workplace;
  const skep = [process.execPath, SKEP] as const;
  const pid = String(lab.daemonsOf(engine).pidOf("dockerd"));
  return commandLine(network === "same" ? ["nsenter", "--target", pid, "--net", ...skep] : skep, {
    ...process.env,
    DOCKER_HOST: `unix://${lab.host(engine).dockerSocket}`,
    SKEP_HOST: `unix://${lab.host(manager).skepSocket}`,
    ...env,
  });
}

/** @returns the variables with which `docker` has the plugin */
export async function provideBuildx(folder: string): Promise<NodeJS.ProcessEnv> {
  const [programs, config] = [await provideConda(BUILDX), join(folder, "docker-config")];
  mkdirSync(join(config, "cli-plugins"), { recursive: true });
  symlinkSync(join(programs, "bin", "docker-buildx"), join(config, "cli-plugins", "docker-buildx"));
  return { DOCKER_CONFIG: config, PATH: `${programs}/bin:${process.env["PATH"] ?? ""}` };
}
