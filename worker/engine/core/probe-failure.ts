/** Why a probe has failed, in words that name the likely mistake. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { endOfOutput } from "../../../shared/model/container-health.js";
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

/** More than is shown, because white space is dropped. */
export const OUTPUT_LENGTH_KEPT = 4_096;
/** The resolvers of Skep and of the engine have such ports on the loopback address of each task. */
const EPHEMERAL_MIN = 32_768;
const LOOPBACK = /^(?:127\.|\[::1\])/;
const PORTS_SHOWN = 5;

/** @param listeners of the task, which has refused a connection to `port` */
export function refused(port: number, listeners: readonly Listener[]): ProbeFailure {
  const same = listeners.find((one) => one.port === port);
  if (same !== undefined)
    return {
      reason: "other-address",
      detail: `it listens on ${same.host}:${port} only, and must listen on 0.0.0.0`,
    };
  const own = listeners.filter((one) => one.port < EPHEMERAL_MIN || !LOOPBACK.test(one.host));
  const ports = [...new Set(own.map((one) => one.port))].sort((a, b) => a - b);
  if (ports.length === 0)
    return { reason: "not-listening", detail: `nothing listens on port ${port}` };
  const shown = `${ports.length === 1 ? "port" : "ports"} ${ports.slice(0, PORTS_SHOWN).join(", ")}`;
  return { reason: "other-port", detail: `it listens on ${shown}, not on ${port}` };
}

/** @returns undefined for a command that has succeeded */
export function commandEnded(
  status: number | string,
  output: string,
  mask: Mask,
): ProbeFailure | undefined {
  if (status === 0) return undefined;
  const text = endOfOutput(mask(output).replaceAll(/\p{Cc}/gu, " "));
  return { reason: "command", detail: `its check exits with ${status}${text && `: ${text}`}` };
}

export function commandTimedOut(timeoutMs: number): ProbeFailure {
  return {
    reason: "command",
    detail: `its check takes more than ${timeoutMs / SECOND_MS}s`,
    isUnfinished: true,
  };
}
