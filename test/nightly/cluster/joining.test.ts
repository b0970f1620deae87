/** `swarm join` with wrong addresses and tokens, and the commands that a worker accepts. */
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";

import { afterEach, beforeAll, describe, expect, test } from "vitest";

import {
  expectNodes,
  expectSleepingTasks,
  join,
  joinToken,
  managerAddress,
  nodesOf,
  swarmOf,
} from "../../e2e/nodes.js";
import { separate, useDaemons } from "../../e2e/shared-daemons.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands } from "../../e2e/task-processes.js";
import { closedAddress } from "../../setup/closed-address.js";
import { expectLatency } from "../../setup/tier.js";

/** A refused join should fail while the user is watching. */
const REFUSED_WITHIN_MS = 5_000;

const BOTH_READY = ["Leader host-a Ready", "host-b Ready"];

const start = useDaemons();
let manager: SkepdProcess;
let joiner: SkepdProcess;

beforeAll(async () => {
  [manager, joiner] = await Promise.all([start("host-a"), start("host-b")]);
  await manager.init();
  await expectNodes(manager, ["Leader host-a Ready"]);
});

afterEach(() => separate(manager, joiner));

/** Starts `server` on loopback. */
async function listening(server: Server): Promise<AsyncDisposable & { address: string }> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: async () => {
      server.close();
      if ("closeAllConnections" in server) (server.closeAllConnections as () => void)();
      await Promise.resolve();
    },
  };
}

describe("at a wrong address", () => {
  test("the error names the address and the cause within seconds, and the host stays outside the cluster", async () => {
    await using web = await listening(createHttpServer((_, response) => response.end("hello")));
    await using silent = await listening(createServer(() => undefined));
    const token = await joinToken(manager);
    for (const [address, message] of [
      [await closedAddress(), "connection refused: nothing is listening on this port"],
      [web.address, "not a manager: it does not support TLS 1.3"],
      [silent.address, "no answer within 3000 ms"],
    ] as const) {
      const beganMs = performance.now();
      const { code, stderr } = await joiner.docker.run([
        ...["swarm", "join", "--token", token, address],
      ]);
      expect({ code, stderr }).toEqual({
        code: 1,
        stderr: `Error response from daemon: cannot join through ${address}: ${message}\n`,
      });
      expectLatency(performance.now() - beganMs, REFUSED_WITHIN_MS);
    }
    expect((await swarmOf(joiner)).LocalNodeState).toBe("inactive");
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready"]);
    await join(joiner, manager);
    await expectNodes(manager, BOTH_READY);
  });

  test("one reachable manager is enough; otherwise the error names every address", async () => {
    const body = { ListenAddr: "0.0.0.0:2377", JoinToken: await joinToken(manager) };
    const joinThrough = (...RemoteAddrs: string[]): ReturnType<typeof joiner.call> =>
      joiner.call({ method: "POST", path: "/swarm/join", body: { ...body, RemoteAddrs } });
    const [one, two] = [await closedAddress(), await closedAddress()];
    const nowhere = await joinThrough(one, two);
    const refused = "connection refused: nothing is listening on this port";
    expect([nowhere.status, nowhere.json]).toEqual([
      503,
      {
        message: `cannot join through ${one}: ${refused}; cannot join through ${two}: ${refused}`,
      },
    ]);
    const joined = await joinThrough(one, await managerAddress(manager));
    expect([joined.status, joined.text]).toEqual([200, ""]);
    await expectNodes(manager, BOTH_READY);
  });
});

describe("with a wrong token", () => {
  test("the error describes what is wrong with the token", async () => {
    await using other = await SkepdProcess.init({ engine: "process" });
    const token = await joinToken(manager);
    const foreign = await joinToken(other);
    const address = await managerAddress(manager);
    for (const [wrong, message] of [
      ["nonsense", "invalid join token: it must start with SWMTKN-1-"],
      [token.slice(0, 40), /^invalid join token: it must have the form/],
      [token.slice(0, -3), /^invalid join token: its secret has 22 characters instead of 25/],
      [foreign, `the manager at ${address} belongs to another cluster than the join token`],
      [
        `${token.slice(0, -25)}${"0".repeat(25)}`,
        "the join token is not valid any more: it was rotated, or copied incorrectly",
      ],
    ] as const) {
      const { stderr } = await joiner.docker.run(["swarm", "join", "--token", wrong, address]);
      const shown = stderr.trim().replace(/^Error response from daemon: /, "");
      if (typeof message === "string") expect(shown).toContain(message);
      else expect(shown).toMatch(message);
      expect(shown).not.toContain(wrong);
    }
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready"]);
  });
});

test("of several concurrent joins one succeeds, and the cluster gets one new node", async () => {
  const command = ["swarm", "join", "--token", await joinToken(manager)];
  command.push(await managerAddress(manager));
  const results = await Promise.all(Array.from({ length: 4 }, () => joiner.skep.run(command)));
  expect(results.filter(({ code }) => code === 0)).toHaveLength(1);
  for (const { code, stderr } of results) {
    if (code !== 0) expect(stderr).toContain("This node is already part of a swarm");
  }
  await expectNodes(manager, BOTH_READY);
});

describe("availability", () => {
  test.each(["drain", "pause"])("a host that joins with %s gets no tasks", async (availability) => {
    await join(joiner, manager, "--availability", availability);
    await expectNodes(manager, BOTH_READY);
    const shown = ["node", "inspect", "--format", "{{.Spec.Availability}}", "host-b"];
    expect(await manager.docker.output(shown)).toBe(availability);
    const create = ["service", "create", "--detach", "--name", "web", "--replicas", "3"];
    await manager.skep.output([...create, "none", "sleep", "10000"]);
    await expectSleepingTasks(manager, 3);
    expect(await taskCommands(joiner.dataDir)).toEqual([]);
    // It gets tasks once it is active.
    await manager.docker.output(["node", "update", "--availability", "active", "host-b"]);
    await manager.skep.output(["service", "scale", "--detach", "web=6"]);
    await expectSleepingTasks(joiner, 3);
  });
});

describe("a worker", () => {
  test("refuses manager commands with Docker's message and the addresses of the managers", async () => {
    await join(joiner, manager);
    await expectNodes(manager, BOTH_READY);
    const refusal =
      "Error response from daemon: This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. " +
      "Please run this command on a manager node or promote the current node to a manager. " +
      `The managers are at ${await managerAddress(manager)}.`;
    for (const command of [
      ["node", "ls"],
      ["node", "rm", "host-a"],
      ["node", "update", "--availability", "drain", "host-b"],
      ["node", "promote", "host-b"],
      ["service", "ls"],
      ["service", "create", "--detach", "--no-resolve-image", "none"],
      ["service", "rm", "web"],
      ["swarm", "join-token", "worker"],
      ["swarm", "update", "--task-history-limit", "3"],
      ["swarm", "ca"],
    ]) {
      for (const program of [joiner.docker, joiner.skep]) {
        const { code, stdout, stderr } = await program.run(command);
        expect({ command, code, stdout }).toEqual({ command, code: 1, stdout: "" });
        expect(stderr.trim()).toBe(refusal);
      }
    }
  });

  test("reports its node id, role and managers in docker info", async () => {
    await join(joiner, manager);
    await expectNodes(manager, BOTH_READY);
    const { NodeID: id } = await swarmOf(joiner);
    const page = await joiner.docker.output(["info"]);
    expect(page).toContain(
      [
        " Swarm: active",
        `  NodeID: ${id}`,
        "  Is Manager: false",
        "  Node Address: 127.0.0.1",
        "  Manager Addresses:",
        `   ${await managerAddress(manager)}`,
        "",
      ].join("\n"),
    );
    const own = await manager.docker.output(["info"]);
    expect(own).toContain("  Is Manager: true\n");
    expect(own).toContain("  Managers: 1\n  Nodes: 2\n");
  });
});
