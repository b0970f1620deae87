/** The address of the daemon: `--host`, `SKEP_HOST`, `DOCKER_HOST`, or the default socket. */
import type { Duplex } from "node:stream";

import { UsageError } from "../errors.js";

export type Environment = Readonly<Record<string, string | undefined>>;

export const DEFAULT_SOCKET = "/run/skep/skep.sock";
export const DEFAULT_ADDRESS = `unix://${DEFAULT_SOCKET}`;

/** Docker's default ports for a `tcp://` address, without and with TLS. */
const DEFAULT_TCP_PORT = 2375;
const DEFAULT_TLS_PORT = 2376;

export interface Endpoint {
  /** The address as given by the user, for messages. */
  readonly address: string;
  readonly target: Target;
}

export type Target =
  | { readonly kind: "unix"; readonly socketPath: string }
  | { readonly kind: "tcp" | "tls"; readonly host: string; readonly port: number }
  | { readonly kind: "stream"; readonly open: () => Duplex }
  | SshTarget
  | Link;

/**
 * `impaired`: a manager that is locked or has no leader, which some commands are there to repair.
 * `host`: the host that the user has named, whatever its role.
 */
export type Reached = "manager" | "impaired" | "host";

/** Connections to a host that can be chosen again. */
export interface Link {
  readonly kind: "link";
  /** The best kind of host that the link has reached so far. */
  readonly reached: Reached | undefined;
  /** How often `suspect` has been called. */
  readonly failures: number;
  /** Resolves once a host is chosen. @throws ClusterError if no host answers */
  ready(): Promise<unknown>;
  /** Marks the host as possibly lost. `ready` then chooses again, and may keep the same host. */
  suspect(): void;
  open(): Duplex;
  /** Lets a connection outlast the choice of another host, for as long as its own host answers. */
  keep(socket: Duplex): void;
  close(): void;
}

export interface SshTarget {
  readonly kind: "ssh";
  readonly host: string;
  readonly port?: number;
  readonly user?: string;
  /** The socket on the other host. The default is the socket that `skep` uses there. */
  readonly socketPath?: string;
}

/** @returns undefined if neither the flag nor a variable names an address */
export function givenAddress(flag: string | undefined, env: Environment): string | undefined {
  return [flag, env["SKEP_HOST"], env["DOCKER_HOST"]].find(Boolean);
}

export function chooseAddress(flag: string | undefined, env: Environment): string {
  return givenAddress(flag, env) ?? DEFAULT_ADDRESS;
}

/**
 * @param env turns TLS on with any value of `DOCKER_TLS_VERIFY`, as for `docker`, or with
 * `SKEP_CERT_PATH`, which does not affect the `docker` that builds images
 * @throws UsageError
 */
export function parseAddress(address: string, env: Environment = {}): Endpoint {
  if (address.startsWith("unix://")) {
    const socketPath = address.slice("unix://".length);
    if (socketPath === "") throw new UsageError(`missing path in host address "${address}"`);
    return { address, target: { kind: "unix", socketPath } };
  }
  if (address.startsWith("ssh://")) return { address, target: parseSshAddress(address) };
  // Unlike tcp, http needs a host.
  const webAddress = address.replace(/^tcp:/, "http:");
  if (/^(tcp|http):\/\//.test(address) && URL.canParse(webAddress)) {
    const usesTls =
      address.startsWith("tcp:") && Boolean(env["SKEP_CERT_PATH"] || env["DOCKER_TLS_VERIFY"]);
    // URL drops an explicit port 80, the default of http: read the port from the text.
    const url = new URL(webAddress);
    const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
    const explicitPort = /:(\d+)\/*$/.exec(address)?.[1];
    const defaultPort = usesTls ? DEFAULT_TLS_PORT : DEFAULT_TCP_PORT;
    const port = explicitPort === undefined ? defaultPort : Number(explicitPort);
    return { address, target: { kind: usesTls ? "tls" : "tcp", host, port } };
  }
  throw new UsageError(
    `invalid host address "${address}" (use unix:///path/to/socket, tcp://host:port or ssh://user@host)`,
  );
}

/** The path of the socket must need no quotes, because a shell on the other host reads it. */
const PLAIN_PATH = /^(\/[\w./@-]*)?$/;

/** @throws UsageError */
export function parseSshAddress(address: string): SshTarget {
  if (!URL.canParse(address)) throw new UsageError(`invalid host address "${address}"`);
  const { hostname, password, pathname, port, search, username } = new URL(address);
  if (hostname === "" || password !== "" || search !== "" || !PLAIN_PATH.test(pathname))
    throw new UsageError(
      `invalid host address "${address}": an SSH address is ssh://[USER@]HOST[:PORT][/PATH/TO/SOCKET]`,
    );
  return {
    kind: "ssh",
    host: hostname.replace(/^\[(.*)\]$/, "$1"),
    ...(port !== "" && { port: Number(port) }),
    ...(username !== "" && { user: decodeURIComponent(username) }),
    ...(pathname.length > 1 && { socketPath: pathname }),
  };
}
