/**
 * `GET /skep/v1/exec/{id}/ws`: `POST /exec/{id}/start` with a terminal, for browsers, which cannot take
 * over a connection. It sends that request as the same client, so that the same rules apply.
 */
import { type IncomingMessage, request as httpRequest } from "node:http";
import { type Duplex, duplexPair } from "node:stream";

import { type HijackedConnection, join, responseOn } from "../../../shared/http-proxy.js";

const PATH = /^\/skep\/v1\/exec\/([\w.-]+)\/ws$/;
/** This is far more than a user pastes at once. */
const MESSAGE_LIMIT_BYTES = 1024 * 1024;

/** @returns the id of the exec instance; undefined for other paths */
export function execOfWebSocket(path: string): string | undefined {
  return PATH.exec(path)?.[1];
}

/** @param serve serves a connection as one of this client */
export async function startExec(
  execId: string,
  request: IncomingMessage,
  { head, socket }: HijackedConnection,
  serve: (connection: Duplex) => void,
): Promise<void> {
  const { createWebSocketStream, WebSocketServer } = await import("ws");
  const server = new WebSocketServer({ noServer: true, maxPayload: MESSAGE_LIMIT_BYTES });
  if (socket.destroyed) return;
  const [near, far] = duplexPair();
  socket.once("close", () => [near, far].map((end) => end.destroy()));
  far.once("close", () => socket.end());
  serve(far);
  const start = httpRequest({
    createConnection: () => near,
    method: "POST",
    path: `/exec/${execId}/start`,
    headers: { connection: "Upgrade", upgrade: "tcp", "content-type": "application/json" },
  });
  start.on("error", () => socket.destroy());
  start.on("response", (refusal) => {
    const response = responseOn(request, socket);
    refusal.pipe(response.writeHead(refusal.statusCode ?? 502, refusal.headers));
  });
  start.on("upgrade", (_answer, terminal, output) => {
    terminal.unshift(output);
    server.handleUpgrade(request, socket, head, (webSocket) =>
      join(createWebSocketStream(webSocket), terminal),
    );
  });
  start.end(JSON.stringify({ Detach: false, Tty: true }));
}
