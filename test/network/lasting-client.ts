/**
 * A client like those of caches and WebSockets: it keeps one connection, sends nothing, and connects
 * again only when its kernel reports the end.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import type { Laboratory } from "../../deploy/lab/laboratory.js";

/** For busybox: sends its hostname, and keeps the connection open. */
export const GREETER = ["nc", "-ll", "-p", "80", "-e", "sh", "-c", "hostname; exec cat"];

const CLIENT = `
  const [host, port] = process.argv.slice(1);
  const note = (kind, text) => console.log(JSON.stringify({ kind, text, atMs: Date.now() }));
  const connect = () => {
    let isGreeted = false;
    let end = "closed";
    const socket = require("net").connect(Number(port), host);
    socket.on("data", (data) => { isGreeted = true; note("answer", String(data).trim()); });
    socket.on("error", ({ code }) => (end = code));
    socket.on("close", () => { if (isGreeted) note("end", end); setTimeout(connect, 50); });
  };
  connect();
  process.stdin.on("end", () => process.exit()).resume();
`;

export interface ClientEvent {
  readonly kind: "answer" | "end";
  /** The server's hostname, or the code of the error. */
  readonly text: string;
  /** Wall clock. */
  readonly atMs: number;
}

export interface ClientPlace {
  readonly host: string;
  /** Of a process whose network namespace it uses, in place of the host's. */
  readonly pid?: number;
}

export class LastingClient implements AsyncDisposable {
  readonly events: ClientEvent[] = [];
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(lab: Laboratory, { host, pid }: ClientPlace, address: string, port: number) {
    const client = [process.execPath, "-e", CLIENT, address, String(port)] as const;
    const [program, ...args] = lab.commandFor(
      host,
      pid === undefined ? client : ["nsenter", "--target", String(pid), "--net", "--", ...client],
    );
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.#child = child;
    this.#ended = once(child, "close");
    createInterface(child.stdout).on("line", (line) => {
      this.events.push(JSON.parse(line) as ClientEvent);
    });
  }

  get answers(): ClientEvent[] {
    return this.events.filter(({ kind }) => kind === "answer");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin?.end();
    await this.#ended;
  }
}
