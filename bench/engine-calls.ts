/** Minimal HTTP client for a Docker API socket, with keep-alive. */
import { Agent, type IncomingMessage, request } from "node:http";
import { text as textOf } from "node:stream/consumers";

import type { HostPort } from "../shared/rpc/host-port.js";

export type EngineMethod = "GET" | "POST" | "DELETE";

export class EngineCalls {
  /** Empty for a server on TCP. */
  readonly socketPath: string;
  readonly #target: { readonly socketPath: string } | HostPort;
  readonly #agent = new Agent({ keepAlive: true });

  /** @param server the path of its socket, or its address */
  constructor(server: string | HostPort) {
    this.socketPath = typeof server === "string" ? server : "";
    this.#target = typeof server === "string" ? { socketPath: server } : server;
  }

  /** @throws Error with the status code if the request fails */
  async call<T>(method: EngineMethod, path: string, body?: object): Promise<T> {
    const answer = await this.open(method, path, body);
    const chunks: Buffer[] = [];
    for await (const chunk of answer as AsyncIterable<Buffer>) chunks.push(chunk);
    const text = Buffer.concat(chunks).toString("utf8");
    return (text === "" ? undefined : JSON.parse(text)) as T;
  }

  /** The response as a stream. */
  open(method: EngineMethod, path: string, body?: object): Promise<IncomingMessage> {
    const text = body === undefined ? undefined : JSON.stringify(body);
    return new Promise((resolve, reject) => {
      const outgoing = request({
        ...this.#target,
        agent: this.#agent,
        method,
        path,
        headers: {
          "content-type": "application/json",
          "content-length": text === undefined ? 0 : Buffer.byteLength(text),
        },
      });
      outgoing.once("error", reject);
      outgoing.once("response", (answer) => {
        if ((answer.statusCode ?? 0) < 400) resolve(answer);
        else {
          const failed = `${method} ${path} was answered with ${answer.statusCode}`;
          textOf(answer).then((reason) => reject(new Error(`${failed}: ${reason}`)), reject);
        }
      });
      outgoing.end(text);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
