/** Parses `[LOCAL:]REMOTE[/PROTOCOL]` of `skep port-forward`. */
import { BadValueError } from "../errors.js";
import { cut } from "./parse-line.js";

export interface ForwardedPort {
  /** With 0, the system chooses a free port. */
  readonly local: number;
  readonly remote: number;
  readonly protocol: "tcp" | "udp";
}

const PORT_MAX = 65_535;

/** @throws BadValueError */
export function parseForwardedPort(text: string): ForwardedPort {
  const [ports, protocol = "tcp"] = cut(text, "/");
  if (protocol !== "tcp" && protocol !== "udp")
    throw new BadValueError(`invalid port "${text}": the protocol must be tcp or udp`);
  const [first, second] = cut(ports, ":");
  const remote = parsePort(second ?? first, text);
  if (remote === 0) throw new BadValueError(`invalid port "${text}": must be at least 1`);
  let local = remote;
  // `:80` leaves the choice to the system.
  if (second !== undefined) local = first === "" ? 0 : parsePort(first, text);
  return { local, remote, protocol };
}

function parsePort(text: string, whole: string): number {
  const port = /^\d+$/.test(text) ? Number(text) : NaN;
  if (port <= PORT_MAX) return port;
  throw new BadValueError(`invalid port "${whole}": must be [LOCAL:]REMOTE[/udp]`);
}
