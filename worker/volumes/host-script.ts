/**
 * Runs a shell script with the host's own programs in a helper container. `skepd` itself may not write to the
 * engine's directories, and the script can write only to what is mounted for it.
 */
import { existsSync } from "node:fs";
import type { Duplex } from "node:stream";

import type { ContainerCreateOptions, HostConfig, MountSettings } from "dockerode";

import { abortable } from "../../shared/async/signals.js";
import { logFrames } from "../../shared/docker-api/stream-frame.js";
import type { ScriptResult } from "./core/rsync.js";
import type { VolumeEngine } from "./volume-engine.js";

const PROGRAMS = ["/usr", "/bin", "/sbin", "/lib", "/lib64"];
/** The first errors name the cause. */
const ERRORS_LENGTH_MAX = 65_536;

/** Only `skepd` holds the container's input open, so the script ends with that process. */
const SUPERVISE = `exec 9<&0
  sh -c "$@" &
  script=$!
  { read -r _ <&9; kill -KILL $script; } &
  wait $script`;

export interface HostScript {
  readonly text: string;
  readonly args: readonly string[];
  readonly access: Pick<HostConfig, "CapAdd" | "UsernsMode"> & { readonly Mounts: MountSettings[] };
  readonly onLine?: (line: string) => void;
}

/** When it returns or throws, the container and its processes are gone. */
export async function runScript(
  engine: VolumeEngine,
  script: HostScript,
  signal: AbortSignal,
): Promise<ScriptResult> {
  const command = ["/bin/sh", "-c", SUPERVISE, "sh", script.text, "sh", ...script.args];
  const helper = await engine.createHelper(withHostPrograms(command, script.access), signal);
  let socket: Duplex | undefined;
  try {
    socket = await helper.attach(signal);
    await helper.start(signal);
    const output = readOutput(socket, script).catch((cause: unknown) => {
      throw engine.client.unreachableError(cause);
    });
    const errors = await abortable(output, signal);
    return { status: await helper.wait(signal), errors };
  } finally {
    socket?.destroy();
    await helper.remove();
  }
}

/** A helper that runs this command with the host's programs, and whose input ends when `skepd` disconnects. */
export function withHostPrograms(
  Cmd: string[],
  access: HostConfig & { readonly Mounts: MountSettings[] },
): ContainerCreateOptions {
  const options = (access.SecurityOpt ?? []) as string[];
  const programs = PROGRAMS.filter((path) => existsSync(path)).map((path): MountSettings => ({
    Type: "bind",
    Source: path,
    Target: path,
    ReadOnly: true,
  }));
  return {
    Cmd,
    OpenStdin: true,
    StdinOnce: true,
    NetworkDisabled: true,
    HostConfig: {
      ...access,
      Mounts: [...programs, ...access.Mounts],
      ReadonlyRootfs: true,
      // An engine that adds its init by default would mount it among the host's programs.
      Init: false,
      LogConfig: { Type: "none", Config: {} },
      SecurityOpt: ["label=disable", "no-new-privileges", ...options],
    },
  };
}

/** @returns the error output */
async function readOutput(socket: Duplex, { onLine }: HostScript): Promise<string> {
  let errors = "";
  for await (const { stream, text } of logFrames(socket)) {
    if (stream === "stdout") for (const line of text.toString().split(/[\r\n]/)) onLine?.(line);
    else if (errors.length < ERRORS_LENGTH_MAX) errors += text.toString();
  }
  return errors;
}
