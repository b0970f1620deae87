/** Every connection between the hosts passes a proxy on the loopback interface that delays it. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { managerAddress, nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands } from "../../e2e/task-processes.js";
import { closedAddress } from "../../setup/closed-address.js";
import { patienceMs } from "../../setup/patience.js";

const ROUND_TRIP_MS = 600;

/** @returns the address at which `target` is a round trip away. */
async function delayed(target: string): Promise<string> {
  const [host = "", port] = target.split(":");
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host, port: Number(port), noDelay: true });
    // The kernel has accepted at once, so the first bytes wait for the round trip of TCP's handshake.
    forward(client, upstream, ROUND_TRIP_MS);
    forward(upstream, client, 0);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function forward(from: Socket, to: Socket, startMs: number): void {
  const later = (act: () => void): void => void setTimeout(act, ROUND_TRIP_MS / 2);
  from.on("error", () => undefined).on("close", () => later(() => to.destroy()));
  setTimeout(() => from.on("data", (data) => later(() => to.write(data))), startMs);
}

async function distantHost(hostname: string): Promise<SkepdProcess> {
  const listen = await closedAddress();
  const flags = ["--listen-addr", listen, "--advertise-addr", await delayed(listen)];
  return await SkepdProcess.start({ engine: "process", hostname, flags });
}

test(
  "with a round trip of 600 ms and default settings, hosts join, managers elect a leader, and tasks run",
  { timeout: patienceMs(240_000) },
  async () => {
    await using a = await distantHost("host-a");
    await using b = await distantHost("host-b");
    await using c = await distantHost("host-c");
    await using worker = await distantHost("host-d");
    await a.skep.output(["swarm", "init"]);
    const address = await managerAddress(a);
    for (const [host, role] of [
      [b, "manager"],
      [c, "manager"],
      [worker, "worker"],
    ] as const) {
      const token = await a.skep.output(["swarm", "join-token", "--quiet", role]);
      await host.skep.output(["swarm", "join", "--token", token, address]);
    }
    await eventuallyPasses(async () => {
      const raft = await b.skep.output(["swarm", "raft"]);
      expect(raft.match(/(Leader|Follower) +Reachable/g)).toHaveLength(3);
      expect(await nodesOf(b)).toContain("host-d Ready");
    });

    await a.kill();
    await eventuallyPasses(async () => {
      expect(await nodesOf(b)).toContainEqual(expect.stringMatching(/^Leader host-[bc] Ready$/));
    });
    const create = ["service", "create", "--detach", "--constraint", "node.role==worker"];
    for (const [number, manager] of [b, c].entries())
      await manager.skep.output([...create, "--name", `web-${number}`, "none", "sleep", "10000"]);
    await eventuallyPasses(async () => {
      expect(await taskCommands(worker.dataDir)).toHaveLength(2);
    });
  },
);
