/** Opening the DNS server's sockets in a task's namespace loses no query. */
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { readlinkSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { openSockets, type TaskSocket } from "../../../worker/network/dns/namespace-sockets.js";
import { namespaceOf } from "../../../worker/network/kernel/kernel.js";
import { openBound } from "../../../worker/network/netlink/system-calls.js";
import { Namespaces, runInside } from "../../network/namespaces.js";
import { Idle } from "../../network/servers-and-clients.js";
import { describeWithLab } from "../../setup/requirements.js";

/** @returns the socket for UDP */
async function open(pid: number, address = "127.0.0.1"): Promise<Socket> {
  const sockets: TaskSocket[] = [];
  onTestFinished(() => sockets.forEach((socket) => socket.close()));
  await openSockets({ pid, addresses: [address], gateways: [] }, (socket) => sockets.push(socket));
  return sockets[0] as Socket;
}

describeWithLab("the DNS sockets of a task", () => {
  test("are opened again while an answer is on its way, which comes from the address asked", async () => {
    using spaces = new Namespaces();
    const task = await Idle.start(spaces.add("task"));
    onTestFinished(() => task.end());
    const own = readlinkSync("/proc/thread-self/ns/net");
    const server = await open(task.pid);
    const client = createSocket("udp4");
    onTestFinished(() => void client.close());
    client.bind({ fd: await openBound(namespaceOf(task.pid), "udp", "127.0.0.1") });
    client.send("query", 53, "127.0.0.11");
    const [, asking] = (await once(server, "message")) as [Buffer, RemoteInfo];
    await open(task.pid);
    server.send("answer", asking.port, asking.address);
    expect((await once(client, "message"))[1]).toMatchObject({ address: "127.0.0.11", port: 53 });
    expect(readlinkSync("/proc/thread-self/ns/net")).toBe(own);
  });

  test("are not opened in the namespace of another process with the same id", async () => {
    using spaces = new Namespaces();
    const name = spaces.add("other");
    const other = await Idle.start(name);
    onTestFinished(() => other.end());
    await expect(open(other.pid, "10.0.0.5")).rejects.toThrow("not in the namespace of its task");
    expect(runInside(name, ["sh", "-c", "nft list ruleset; ss -Hlnut"])).toBe("");
  });
});
