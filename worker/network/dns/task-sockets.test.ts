import { createSocket } from "node:dgram";
import { once } from "node:events";

import { expect, test } from "vitest";

import { ManualClock } from "../../../shared/ports/manual-clock.js";
import type { DnsClient } from "./core/dns-state.js";
import type { DnsServer } from "./dns-server.js";
import { TaskSockets } from "./task-sockets.js";

test("a task's sockets outlive an attempt that fails, because it may have redirected the queries already", async () => {
  const socket = createSocket("udp4");
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const problems: string[] = [];
  const clock = new ManualClock();
  const sockets = new TaskSockets({
    server: { serveUdp: () => undefined } as unknown as DnsServer,
    open: (_request, serve) => {
      serve(socket);
      return Promise.reject(new Error("refused"));
    },
    report: (problem) => problems.push(problem),
    clock,
  });
  sockets.update([{ addresses: [], process: { pid: 1, gateways: [] } } as unknown as DnsClient]);
  await clock.advance(0);
  expect([sockets.isSettled, problems]).toEqual([true, ["refused"]]);
  expect(socket.address().address).toBe("127.0.0.1");

  sockets.update([]);
  expect(() => socket.address()).toThrow("Not running");
});
