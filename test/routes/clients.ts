/** Runs the clients of `clients-main.ts`, or the visitor of `visitor-main.ts`, during a change. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { ROUTE_CLIENTS, VISITOR } from "../../deploy/lab/built-programs.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";

export interface Failure {
  /** The wall clock at its end. */
  readonly atMs: number;
  readonly what: string;
}

export interface ClientsResult {
  readonly sent: number;
  /** As a browser would. */
  readonly repeated: number;
  readonly failures: readonly Failure[];
  /** The number of answers from each version of the application. */
  readonly versions: Readonly<Record<string, number>>;
  readonly slowestMs: number;
  /** The WebSockets that were opened before the change, one at each router, and still echo. */
  readonly openSockets: number;
}

export interface Visit {
  /** The wall clock at its start. */
  readonly atMs: number;
  readonly tookMs: number;
  /** The status, `interrupted`, or the code of the error if there was no connection. */
  readonly outcome: string;
}

export interface Clients {
  readonly lab: Laboratory;
  readonly from: string;
  readonly routers: readonly string[];
  /** The host name of the route. */
  readonly name: string;
  readonly rootFile: string;
  readonly path?: string;
  /** Addresses of the host `from`, one for each kind of connection. */
  readonly sources?: readonly string[];
  /** Adds clients that send their request half a second after the handshake. */
  readonly hasSlowClients?: boolean;
}

export async function withClients(
  { from, hasSlowClients = false, lab, name, path = "/", rootFile, routers, sources = [] }: Clients,
  change: () => Promise<unknown>,
): Promise<ClientsResult> {
  const addresses = routers.map((host) => lab.host(host).address);
  const command = lab.commandFor(from, [
    process.execPath,
    ROUTE_CLIENTS,
    `--path=${path}`,
    ...sources.map((address) => `--source=${address}`),
    ...(hasSlowClients ? ["--slow"] : []),
    name,
    rootFile,
    ...addresses,
  ]);
  return (await runDuring(command, change)) as ClientsResult;
}

export async function withVisitor(
  { from, lab, name, rootFile }: Omit<Clients, "hasSlowClients" | "path" | "routers" | "sources">,
  change: () => Promise<unknown>,
): Promise<Visit[]> {
  const command = lab.commandFor(from, [process.execPath, VISITOR, name, rootFile]);
  return (await runDuring(command, change)) as Visit[];
}

/** @returns the program's last line, as JSON */
export async function runDuring(
  [wrapper, ...args]: readonly [string, ...string[]],
  change: (send: (line: string) => void) => Promise<unknown>,
): Promise<unknown> {
  const child = spawn(wrapper, args, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  try {
    if ((await lines.next()).done === true) throw new Error("the clients did not start");
    await change((line) => void child.stdin.write(`${line}\n`));
  } finally {
    child.stdin.end();
  }
  return JSON.parse(String((await lines.next()).value)) as unknown;
}
