/** Runs the clients of `clients-main.ts` during a change. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { ROUTE_CLIENTS } from "../../deploy/lab/built-programs.js";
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

export interface Clients {
  readonly lab: Laboratory;
  readonly from: string;
  readonly routers: readonly string[];
  /** The host name of the route. */
  readonly name: string;
  readonly rootFile: string;
}

export async function withClients(
  { from, lab, name, rootFile, routers }: Clients,
  change: () => Promise<unknown>,
): Promise<ClientsResult> {
  const addresses = routers.map((host) => lab.host(host).address);
  const [wrapper, ...args] = lab.commandFor(from, [
    process.execPath,
    ROUTE_CLIENTS,
    name,
    rootFile,
    ...addresses,
  ]);
  const child = spawn(wrapper, args, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  try {
    if ((await lines.next()).done === true) throw new Error("the clients did not start");
    await change();
  } finally {
    child.stdin.end();
  }
  return JSON.parse(String((await lines.next()).value)) as ClientsResult;
}
