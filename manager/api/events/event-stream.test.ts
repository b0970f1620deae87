import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { type LogFields, silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import type { ClusterEvent } from "../../monitoring/events/core/cluster-event.js";
import type { EventListener } from "../../monitoring/events/event-log.js";
import { chooseFormat } from "./core/stream-format.js";
import { EventStream, UNREAD_BYTES_MAX } from "./event-stream.js";

const EVENT: ClusterEvent = {
  type: "service",
  action: "create",
  id: "s1",
  attributes: { name: "x".repeat(2 ** 16) },
  atMs: 0,
};

test("a client that does not read is disconnected; past events do not count", async () => {
  const past = Array.from({ length: (2 * UNREAD_BYTES_MAX) / 2 ** 16 }, () => EVENT);
  const warnings: (readonly [LogFields, string])[] = [];
  const logger = {
    ...silentLogger,
    warn: (fields: LogFields, message: string) => void warnings.push([fields, message]),
  };
  const stream = new EventEmitter<{ follow: [EventListener]; close: [] }>();
  const [followed, closed] = [once(stream, "follow"), once(stream, "close")];
  const cluster = {
    past: () => past,
    follow: (listener: EventListener) => {
      stream.emit("follow", listener);
      return () => undefined;
    },
  };
  const format = chooseFormat();
  const query = { since: 0n, filters: new Map() };
  const server = createServer((request, response) => {
    response.on("close", () => stream.emit("close"));
    const options = { query, format, cluster, engine: undefined, clock: systemClock, logger };
    void new EventStream(request, response, options).run();
  });
  const path = join(tmpdir(), `skep-event-stream-${process.pid}.sock`);
  await new Promise<void>((resolve) => server.listen(path, resolve));
  const client: Socket = connect(path).pause();
  client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  const [listener] = (await followed) as [EventListener];
  const allowed = Math.floor(UNREAD_BYTES_MAX / 2 ** 17);
  for (let sent = 0; sent < allowed; sent++) listener.onEvents([EVENT]);
  expect(warnings).toEqual([]);
  for (let sent = 0; sent < 2 * allowed; sent++) listener.onEvents([EVENT]);
  await closed;
  expect(warnings).toEqual([
    [{ unreadBytes: expect.any(Number) }, "event stream closed: its client does not read"],
  ]);
  client.destroy();
  server.close();
});
