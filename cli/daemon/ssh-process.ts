/** Runs the system's `ssh`. */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import type { Readable, Writable } from "node:stream";
import { text as readText } from "node:stream/consumers";

import { SshError } from "../errors.js";
import type { Channel } from "./channel.js";
import type { Environment, SshTarget } from "./endpoint.js";

/** `docker` has the same timeout. */
const CONNECT_TIMEOUT_S = 30;
/** A host that stops answering ends its sessions after 45 s, and none runs the user's own command. */
export const SESSION_OPTIONS = ["-o", "ServerAliveInterval=15", "-o", "RemoteCommand=none"];

/** Only the end of a long message is kept, because it names the cause. */
const MESSAGE_LENGTH_MAX = 2_000;

export interface SshProcess {
  readonly child: ChildProcessByStdio<Writable, Readable, Readable>;
  /** Resolves once the process has ended, with its message if it has failed. */
  readonly failure: Promise<string | undefined>;
}

export function startSsh(args: readonly string[], env: Environment): SshProcess {
  return start("ssh", args, env);
}

/**
 * Starts a login that survives Ctrl-C, because the command needs it to clean up. A detached process
 * would survive too, but could not prompt. `ssh` ends with its input, also if this process is
 * killed.
 */
export function startSshIgnoringInterrupts(args: readonly string[], env: Environment): SshProcess {
  return start("/bin/sh", ["-c", 'trap "" INT; exec ssh "$@"', "sh", ...args], env);
}

function start(program: string, args: readonly string[], env: Environment): SshProcess {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"], env: { ...env } });
  // After a failed write, the end of the output or the exit status reports the cause.
  child.stdin.on("error", () => undefined);
  let message = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    message = (message + text).slice(-MESSAGE_LENGTH_MAX);
  });
  const failure = new Promise<string | undefined>((resolve) => {
    child.on("error", (cause) => resolve(`cannot run ssh: ${cause.message}`));
    child.on("close", (status) => resolve(status === 0 ? undefined : message.trim()));
  });
  return { child, failure };
}

/** The input and output of `ssh` as the two directions of a connection. */
export function channelOf({ child, failure }: SshProcess): Channel {
  return {
    input: child.stdin,
    output: child.stdout,
    failure: failure.then((message) =>
      message === undefined ? undefined : new SshError(message, child.exitCode),
    ),
    close: () => {
      child.kill();
      // A proxy or the user's control master may hold the pipes for much longer.
      for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
    },
  };
}

/** The arguments of `ssh` before the command for the other host. */
export function loginArguments({ host, port, user }: SshTarget): readonly string[] {
  return [
    ...(user === undefined ? [] : ["-l", user]),
    ...(port === undefined ? [] : ["-p", String(port)]),
    "-o",
    `ConnectTimeout=${CONNECT_TIMEOUT_S}`,
    "-T",
    "--",
    host,
  ];
}

/** Runs `skep system dial-stdio` on the host, as `docker` does with its own command. */
export function sshArguments(target: SshTarget): readonly string[] {
  const socket = target.socketPath === undefined ? [] : ["--host", `unix://${target.socketPath}`];
  return [...loginArguments(target), "skep", ...socket, "system", "dial-stdio"];
}

/** Whether `ssh` has a way to ask for a passphrase, a code or the approval of a host's key. */
export function canPrompt(env: Environment): boolean {
  if (env["SSH_ASKPASS"] || env["DISPLAY"] || env["WAYLAND_DISPLAY"]) return true;
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}

/** Whether the user's configuration leads to this host through another program or host. */
export async function hasProxy(target: SshTarget, env: Environment): Promise<boolean> {
  const { child } = startSsh(["-G", ...loginArguments(target)], env);
  child.stdin.end();
  return /^proxy(command|jump) /m.test(await readText(child.stdout));
}
