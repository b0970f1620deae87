/** Servers and clients inside network namespaces: which server answers, and how often. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";

import { patienceMs } from "../setup/patience.js";
import { namespacePath, PATH, resultInside } from "./namespaces.js";

/** Answers every connection and every datagram on the port with its name. */
const SERVER = `
const [name, port] = process.argv.slice(1);
require("net").createServer((socket) => {
  socket.on("error", () => {});
  socket.end(name + " " + socket.remoteAddress);
}).listen(Number(port), "0.0.0.0", () => console.log("ready"));
const udp = require("dgram").createSocket("udp4");
udp.on("message", (_, from) => udp.send(name + " " + from.address, from.port, from.address));
udp.bind(Number(port));
`;

/**
 * Connects `count` times, up to 16 at once; prints the answers and errors with their counts. Node runs
 * timers before it reads sockets, so a limit counts only after one more turn of the event loop.
 */
const CLIENT = `
const [host, port, count, protocol, limitMs] = process.argv.slice(1);
const said = {};
const note = (text) => { said[text] = (said[text] || 0) + 1; };
const attempt = (start) => new Promise((resolve) => {
  let isOver = false;
  const end = (text) => {
    if (isOver) return;
    isOver = true;
    note(text); clearTimeout(timer); close(); resolve();
  };
  const timer = setTimeout(() => setImmediate(() => end(silence())), Number(limitMs));
  const { close, silence } = start(end);
});
const tcp = (end) => {
  let text = "";
  const socket = require("net").connect(Number(port), host);
  socket.on("data", (data) => { text += data; });
  socket.on("error", (error) => end(error.code));
  socket.on("end", () => end(text));
  return { close: () => socket.destroy(), silence: () => socket.connecting ? "timeout" : "connected" };
};
const udp = (end) => {
  const socket = require("dgram").createSocket("udp4");
  socket.on("error", (error) => end(error.code));
  socket.on("message", (data) => end(String(data)));
  socket.connect(Number(port), host, () => socket.send("?"));
  return { close: () => socket.close(), silence: () => "timeout" };
};
let left = Number(count);
const work = async () => { while (left-- > 0) await attempt(protocol === "udp" ? udp : tcp); };
Promise.all(Array.from({ length: Math.min(16, left) }, work)).then(() => console.log(JSON.stringify(said)));
`;

/** Runs until the end of its scope. */
export class Server implements AsyncDisposable {
  readonly #child: ChildProcess;

  static async start(namespace: string, name: string, port: number): Promise<Server> {
    const command = [
      `--net=${namespacePath(namespace)}`,
      process.execPath,
      "-e",
      SERVER,
      name,
      String(port),
    ];
    const child = spawn("nsenter", command, {
      env: { PATH },
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout, "data");
    return new Server(child);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}

export interface Target {
  readonly host: string;
  readonly port: number;
  readonly protocol?: "tcp" | "udp";
  /** How long to wait. Only a test that expects no answer, or that polls, sets it. */
  readonly limitMs?: number;
}

/**
 * Count by answer (`name source`) or error code. `timeout` means that nothing came back, `connected`
 * that a server accepted the connection and sent no answer.
 */
export async function answersTo(
  namespace: string,
  { host, port, protocol = "tcp", limitMs = patienceMs(20_000) }: Target,
  count = 1,
): Promise<Readonly<Record<string, number>>> {
  const command = [
    process.execPath,
    "-e",
    CLIENT,
    host,
    String(port),
    String(count),
    protocol,
    String(limitMs),
  ];
  const { stdout } = await resultInside(namespace, command);
  return JSON.parse(stdout) as Record<string, number>;
}

/** Resolves a name with the given DNS server. */
const LOOKUP = `
const [server, name] = process.argv.slice(1);
const resolver = new (require("dns").promises.Resolver)({ timeout: ${patienceMs(1_000)}, tries: 3 });
resolver.setServers([server]);
resolver.resolve4(name).then((found) => found.sort(), (error) => error.code)
  .then((answer) => console.log(JSON.stringify(answer)));
`;

/** @returns the addresses, or an error code */
export async function lookup(
  namespace: string,
  server: string,
  name: string,
): Promise<readonly string[] | string> {
  const command = [process.execPath, "-e", LOOKUP, server, name];
  const { stdout } = await resultInside(namespace, command);
  return JSON.parse(stdout) as string[] | string;
}

/** Answers every request with the same few bytes, for throughput tests. */
const FAST_SERVER = `
const answer = "HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\nok";
require("net").createServer({ noDelay: true }, (socket) => {
  socket.on("error", () => {});
  socket.on("data", () => socket.write(answer));
}).listen(Number(process.argv[1]), "0.0.0.0", () => console.log("ready"));
`;

/** Keeps connections open; runs until the end of its scope. */
export class FastServer implements AsyncDisposable {
  readonly #child: ChildProcess;

  static async start(namespace: string, port: number): Promise<FastServer> {
    const command = [
      `--net=${namespacePath(namespace)}`,
      process.execPath,
      "-e",
      FAST_SERVER,
      String(port),
    ];
    const child = spawn("nsenter", command, {
      env: { PATH },
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout, "data");
    return new FastServer(child);
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}

/** A process that only holds its network namespace. */
export class Idle {
  readonly #child: ChildProcess;

  static async start(namespace: string): Promise<Idle> {
    const script = "echo ready; exec sleep infinity";
    const command = [`--net=${namespacePath(namespace)}`, "--", "sh", "-c", script];
    const child = spawn("nsenter", command, { env: { PATH }, stdio: ["ignore", "pipe", "ignore"] });
    await once(child.stdout, "data");
    return new Idle(child);
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  end(): void {
    this.#child.kill("SIGKILL");
  }
}
