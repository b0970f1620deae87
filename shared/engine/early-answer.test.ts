import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { systemClock } from "../ports/system-clock.js";
import { EngineClient } from "./engine-client.js";

/** The engine sends `answer` and hangs up, and the upload goes on before the client has read anything. */
async function uploadUntil(answer: string): Promise<IncomingMessage> {
  const path = join(tmpdir(), `skep-early-answer-${process.pid}-${answer.length}.sock`);
  const server = createServer().listen(path);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const upload = new EngineClient(() => path, systemClock).open({ method: "PUT", path: "/" });
  onTestFinished(() => void upload.destroy());
  server.on("connection", (socket) =>
    socket.once("data", () => {
      socket.write(answer);
      socket.destroy();
      upload.write("padding");
    }),
  );
  upload.on("error", () => undefined).write("archive");
  const [response] = (await once(upload, "response")) as [IncomingMessage];
  return response;
}

test("an upload gets the engine's answer although its next write has failed", async () => {
  const { statusCode } = await uploadUntil("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  expect(statusCode).toBe(200);
});

test("an upload fails if the engine hangs up without an answer", async () => {
  await expect(uploadUntil("")).rejects.toThrow(/socket hang up|ECONNRESET/);
});
