/** An HTTP server on the loopback interface that records what webhooks post to it. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

export interface Posted {
  readonly notifications?: readonly Record<"event" | "id" | "message" | "name", string>[];
  readonly text?: string;
}

/** The part of each URL that must be shown nowhere. */
export const TOKEN = "T0KEN-of-the-receiver";

export class WebhookReceiver implements Disposable {
  readonly bodies: Posted[] = [];
  /** The targets of GET requests, which an outside monitor receives. */
  readonly pings: string[] = [];
  headers: IncomingHttpHeaders = {};
  respond = (response: ServerResponse): unknown => response.end();
  readonly #server = createServer((request, response) => {
    if (request.method === "GET") {
      this.pings.push(request.url ?? "");
      this.respond(response);
      return;
    }
    void json(request).then((body) => {
      this.bodies.push(body as Posted);
      this.headers = request.headers;
      this.respond(response);
    });
  });

  static async start(): Promise<WebhookReceiver> {
    const receiver = new WebhookReceiver();
    await once(receiver.#server.listen(0, "127.0.0.1"), "listening");
    return receiver;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/${TOKEN}`;
  }

  get notifications(): NonNullable<Posted["notifications"]> {
    return this.bodies.flatMap(({ notifications = [] }) => notifications);
  }

  get messages(): string[] {
    return this.notifications.map(({ message }) => message);
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }
}
