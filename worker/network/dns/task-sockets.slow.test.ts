import type { Socket } from "node:dgram";

import { expect, test } from "vitest";

import { systemClock } from "../../../shared/ports/system-clock.js";
import { eventually } from "../../../test/e2e/eventually.js";
import { describeIf } from "../../../test/setup/requirements.js";
import type { DnsClient } from "./core/dns-state.js";
import type { DnsServer } from "./dns-server.js";
import { TaskSockets } from "./task-sockets.js";

const HAND_OVER_AND_FAIL = `
  const socket = require("node:dgram").createSocket("udp4");
  socket.bind(0, "127.0.0.1", () => process.send("udp", socket, () => process.exit(1)));
`;

describeIf("a task's sockets", process.getuid?.() === 0 ? undefined : "nsenter needs root", () => {
  test("outlive an attempt that fails, because it may have redirected the queries already", async () => {
    const served: Socket[] = [];
    const server = { serveUdp: (socket: Socket) => served.push(socket) } as unknown as DnsServer;
    const command = [process.execPath, "--eval", HAND_OVER_AND_FAIL] as const;
    const sockets = new TaskSockets({ server, command, clock: systemClock });
    const client = { addresses: [], process: { pid: process.pid, gateways: [] } };
    sockets.update([client as unknown as DnsClient]);
    await eventually("the attempt fails", () => Promise.resolve(sockets.isSettled || undefined));
    expect(served[0]!.address().address).toBe("127.0.0.1");

    sockets.update([]);
    expect(() => served[0]!.address()).toThrow("Not running");
  });
});
