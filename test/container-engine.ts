/**
 * A stub of Docker's engine with a few containers, each also an image. Its exec instances return their input in capitals;
 * an archive that is uploaded can be downloaded again.
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Duplex, Transform } from "node:stream";
import { buffer, text } from "node:stream/consumers";

import { reply } from "./scripted-engine.js";

export interface StubContainer {
  readonly Id: string;
  readonly Name: string;
  readonly Labels?: Readonly<Record<string, string>>;
  readonly Env?: readonly string[];
  readonly Networks?: Readonly<Record<string, object>>;
}

const RUNNING = { Status: "running", Running: true, Pid: 1, ExitCode: 0 };
/** Of standard output, in the format for commands without a terminal. */
const STDOUT_FRAME = 1;

let made = 0;

export class ContainerEngine implements AsyncDisposable {
  readonly socketPath = join(tmpdir(), `skep-containers-${process.pid}-${++made}.sock`);
  readonly containers: StubContainer[] = [];
  /** `METHOD /path?query`, without the requests by which Skep looks at containers. */
  readonly requests: string[] = [];
  /** Connections of exec instances that are open. */
  openExecs = 0;
  /** Newer engines answer an upload and hang up at the archive's trailer, here after so many bytes. */
  hangUpAfterBytes: number | undefined;
  /** Serves the connection of an exec instance, in place of the capitals. */
  onExec: ((socket: Duplex) => void) | undefined;
  isExecRunning = false;
  #archive = Buffer.alloc(0);
  /** Of the last exec instance. */
  #hasTerminal = false;
  readonly #server: Server;

  private constructor() {
    this.#server = createServer((request, response) => void this.#answer(request, response));
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.on("upgrade", (request, socket) => {
      this.requests.push(`${request.method ?? ""} ${request.url ?? ""}`);
      this.openExecs++;
      socket.on("error", () => undefined).on("close", () => this.openExecs--);
      socket.write(
        "HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.raw-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n",
      );
      const capitals = new Transform({
        transform: (chunk: Buffer, _encoding, done) => {
          const output = Buffer.from(chunk.toString().toUpperCase());
          const header = Buffer.from([STDOUT_FRAME, 0, 0, 0, 0, 0, 0, output.length]);
          done(null, this.#hasTerminal ? output : Buffer.concat([header, output]));
        },
      });
      if (this.onExec === undefined) socket.pipe(capitals).pipe(socket);
      else this.onExec(socket);
    });
  }

  static async start(): Promise<ContainerEngine> {
    const engine = new ContainerEngine();
    engine.#server.listen(engine.socketPath);
    await once(engine.#server, "listening");
    return engine;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await Promise.resolve();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = request.url ?? "";
    if (url === "/_ping") {
      response.setHeader("Api-Version", "1.41").end("OK");
      return;
    }
    const [, version, kind, id, action] =
      /^(\/v[\d.]+)?\/(containers|exec|images)\/([^/]+)\/(\w+)/.exec(url) ?? [];
    if (version !== undefined) this.requests.push(`${request.method ?? ""} ${url}`);
    const [first] = this.containers;
    const container = this.containers.find(({ Id, Name }) => Id === id || Name === id);
    if (kind === "exec" && id === "e1") {
      reply(response, 200, {
        ID: id,
        ContainerID: first?.Id,
        Running: this.isExecRunning,
        ExitCode: 7,
      });
    } else if (container === undefined) {
      reply(response, 404, { message: `No such container: ${id ?? ""}` });
    } else if (action === "json") {
      const { Env, ...shown } = container;
      const { Labels = {}, Networks = {} } = shown;
      const details = { Config: { Env, Labels }, NetworkSettings: { Networks }, State: RUNNING };
      reply(response, 200, { ...shown, ...details });
    } else if (action === "exec") {
      const created = await text(request);
      this.requests.push(created);
      this.#hasTerminal = (JSON.parse(created) as { readonly Tty?: boolean }).Tty === true;
      reply(response, 201, { Id: "e1" });
    } else if (request.method === "HEAD") {
      const isFolder = url.endsWith("path=%2Ftmp");
      const stat = JSON.stringify({ mode: isFolder ? 2 ** 31 : 0, linkTarget: "" });
      response.setHeader("X-Docker-Container-Path-Stat", Buffer.from(stat).toString("base64"));
      response.end();
    } else if (request.method === "PUT" && this.hangUpAfterBytes !== undefined) {
      let leftBytes = this.hangUpAfterBytes;
      request.on("data", ({ length }: Buffer) => {
        leftBytes -= length;
        if (leftBytes <= 0 && !response.writableEnded) response.end(() => request.socket.destroy());
      });
    } else if (request.method === "PUT") {
      this.#archive = await buffer(request);
      response.end();
    } else {
      response.end(this.#archive);
    }
  }
}
