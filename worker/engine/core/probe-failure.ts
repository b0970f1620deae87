/** Why a probe has failed, in words that name the likely mistake. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { endOfOutput } from "../../../shared/model/container-health.js";
import type { CommandProbe } from "../../../shared/model/readiness.js";
import type { NotReady } from "../../../shared/model/task.js";

export interface ProbeFailure {
  readonly reason: NotReady["reason"];
  readonly detail: string;
  /** The HTTP status, if the task has answered. */
  readonly status?: number;
  /** Where a redirect leads. It is absent if the redirect sets a cookie, which may change the next answer. */
  readonly location?: string;
  /** A command has not given an exit status. */
  readonly isUnfinished?: true;
}

/** Takes the passwords of a task out of a text. */
export type Mask = (text: string) => string;

export interface Listener {
  /** An address of IPv6 is in brackets. */
  readonly host: string;
  readonly port: number;
}

/** More output is kept than is shown, because white space is dropped before it is shown. */
export const OUTPUT_LENGTH_KEPT = 4_096;
/**
 * The first ephemeral port. The DNS resolvers of Skep and of the engine listen on such ports on
 * each task's loopback address, and are not the task's own listeners.
 */
const EPHEMERAL_MIN = 32_768;
const LOOPBACK = /^(?:127\.|\[::1\])/;
const PORTS_SHOWN = 5;

/** Explains why a task has refused a connection to `port`, from the sockets on which it listens. */
export function refused(port: number, listeners: readonly Listener[]): ProbeFailure {
  const same = listeners.find((listener) => listener.port === port);
  if (same !== undefined)
    return {
      reason: "other-address",
      detail: `it listens on ${same.host}:${port} only, and must listen on 0.0.0.0`,
    };
  const own = listeners.filter(
    (listener) => listener.port < EPHEMERAL_MIN || !LOOPBACK.test(listener.host),
  );
  const ports = [...new Set(own.map((listener) => listener.port))].sort((a, b) => a - b);
  if (ports.length === 0)
    return { reason: "not-listening", detail: `nothing listens on port ${port}` };
  const shown = `${ports.length === 1 ? "port" : "ports"} ${ports.slice(0, PORTS_SHOWN).join(", ")}`;
  return { reason: "other-port", detail: `it listens on ${shown}, not on ${port}` };
}

type Command = Pick<CommandProbe, "subject">;

/** @returns undefined if the command has succeeded */
export function commandEnded(
  command: Command,
  status: number | string,
  output: string,
  mask: Mask,
): ProbeFailure | undefined {
  if (status === 0) return undefined;
  const text = endOfOutput(mask(output).replaceAll(/\p{Cc}/gu, " "));
  return commandFailure(command, `exits with ${status}${text && `: ${text}`}`);
}

export function commandTimedOut(command: Command, timeoutMs: number): ProbeFailure {
  return {
    ...commandFailure(command, `takes more than ${timeoutMs / SECOND_MS}s`),
    isUnfinished: true,
  };
}

export function commandNotStarted(command: Command, cause: string): ProbeFailure {
  return { ...commandFailure(command, `does not start: ${cause}`), isUnfinished: true };
}

function commandFailure({ subject = "its check" }: Command, problem: string): ProbeFailure {
  return { reason: "command", detail: `${subject} ${problem}` };
}
