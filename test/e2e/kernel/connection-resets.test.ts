/** Which entries of conntrack are deleted when tasks end, or lose the role of the primary. */
import { spawn } from "node:child_process";
import { once } from "node:events";

import { expect, onTestFinished, test, vi } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { ConnectionResetter } from "../../../worker/network/resets/connection-resetter.js";
import { Namespaces, PATH } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";

const VIP = "127.0.0.92";
/** A task without any connection is skipped. */
const CONNECTED_TASK = `
const net = require("net");
process.on("uncaughtException", console.error);
net.createServer().listen(80, "127.0.0.1", () => net.connect(80, "127.0.0.1", () => console.log("connected")));
`;
const REMAINING = "10.0.0.22";
const ENTRIES = [
  { backend: "10.0.0.2", state: "ESTABLISHED" },
  { backend: "10.0.0.2", state: "LAST_ACK" },
  { backend: "10.0.0.2", state: "TIME_WAIT" },
  { backend: "10.0.0.2", state: "CLOSE" },
  { backend: "10.0.0.3", state: "SYN_SENT" },
  { backend: "10.0.0.4", state: "TIME_WAIT" },
  { backend: REMAINING, state: "ESTABLISHED" },
];

function published(addresses: string[]) {
  const endpoints = addresses.map((address) => ({ addresses: [address] }));
  return { networks: [{ kind: "ingress", endpoints }], ports: [{ protocol: "tcp" }] } as never;
}

async function insertEntries(kernel: Kernel): Promise<void> {
  // The kernel translates addresses only in a namespace that has such a chain.
  const chain = "add table t; add chain t c { type nat hook output priority 0; }";
  await kernel.runOrThrow(["nft", chain]);
  for (const [number, { backend, state }] of ENTRIES.entries()) {
    const flow = `-p tcp -s 127.0.0.91 -d ${VIP} --sport ${61_000 + number} --dport 61100`;
    const entry = `${flow} --dst-nat ${backend} --state ${state} --timeout 600`;
    await kernel.runOrThrow(["conntrack", "-I", ...entry.split(" ")]);
  }
}

async function entriesOf(kernel: Kernel): Promise<string[]> {
  const { stdout } = await kernel.runOrThrow(["conntrack", "-L", "--orig-dst", VIP]);
  const matches = [...stdout.matchAll(/ ([A-Z_]+) src=.* src=(\S+)/g)];
  return matches.map(([, state, backend]) => `${backend} ${state}`).toSorted();
}

describeWithLab("tasks behind a published port that end", () => {
  // A client may reuse the port of a closed connection at any time, and its new entry would be deleted instead.
  test("lose the entries of their connections, except for the closed ones", async () => {
    using namespaces = new Namespaces();
    const kernel = new Kernel({ path: PATH, namespace: `/run/netns/${namespaces.add("host")}` });
    await insertEntries(kernel);
    const run = vi.spyOn(kernel, "run");
    const options = { kernel, clock: systemClock, logger: silentLogger, pids: () => new Map() };
    const resetter = new ConnectionResetter(options);

    resetter.observe(published(["10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5", REMAINING]));
    resetter.observe(published([REMAINING]));

    await eventuallyPasses(async () => {
      expect(await entriesOf(kernel)).toEqual([
        "10.0.0.2 CLOSE",
        "10.0.0.2 TIME_WAIT",
        `${REMAINING} ESTABLISHED`,
        "10.0.0.4 TIME_WAIT",
      ]);
    });
    // A task without open connections costs no deletion.
    const deletions = run.mock.calls.filter(([argv]) => argv.includes("-D"));
    const backends = new Set(deletions.map(([argv]) => argv.at(-1)));
    expect(backends).toEqual(new Set(["10.0.0.2", "10.0.0.3"]));
  });
});

function overlay(endpoints: readonly object[]) {
  const services = [{ vips: [VIP], backends: [], primaryOf: {} }];
  const network = {
    kind: "overlay",
    endpoints: [{ taskId: "client", addresses: [] }, ...endpoints],
    services,
  };
  return { networks: [network], ports: [] } as never;
}

async function startClient(namespaces: Namespaces, clock: Clock) {
  const host = new Kernel({ path: PATH, namespace: `/run/netns/${namespaces.add("host")}` });
  const namespace = `/run/netns/${namespaces.add("task")}`;
  const inside = new Kernel({ path: PATH, namespace });
  await insertEntries(inside);
  const task = spawn("nsenter", [`--net=${namespace}`, process.execPath, "-e", CONNECTED_TASK]);
  onTestFinished(() => void task.kill());
  await once(task.stdout, "data");
  const pids = () => new Map([["client" as TaskId, task.pid!]]);
  const resetter = new ConnectionResetter({ kernel: host, clock, logger: silentLogger, pids });
  return { host, inside, resetter };
}

describeWithLab("a client in a task", () => {
  const server = { taskId: "server", addresses: ["10.0.0.2"] };

  test.each([
    ["whose node is down", { ...server, node: "down" }],
    ["that is no longer the primary", { ...server, role: "standby" }],
  ])("keeps the entries of closed connections to a task %s", async (_what, after) => {
    using namespaces = new Namespaces();
    const { host, inside, resetter } = await startClient(namespaces, systemClock);
    const deletions = vi.spyOn(host, "deleteConntrackEntries");

    resetter.observe(overlay([server]));
    resetter.observe(overlay([after]));

    await eventuallyPasses(async () => {
      expect(await entriesOf(inside)).not.toContain("10.0.0.2 ESTABLISHED");
      // Each deletion begins as soon as the one before has ended.
      expect(deletions.mock.settledResults.map(({ type }) => type)).not.toContain("incomplete");
    });
    expect((await entriesOf(inside)).filter((entry) => entry.startsWith("10.0.0.2 "))).toEqual([
      "10.0.0.2 CLOSE",
      "10.0.0.2 LAST_ACK",
      "10.0.0.2 TIME_WAIT",
    ]);
  });

  test("keeps a connection to the task's own address while that task's host shuts down", async () => {
    using namespaces = new Namespaces();
    const clock = new ManualClock();
    const { inside, resetter } = await startClient(namespaces, clock);
    const direct = async () =>
      (await inside.runOrThrow(["ss", "-Htn", "state", "established", "dst", "127.0.0.1:80"]))
        .stdout;
    const member = { ...server, addresses: [...server.addresses, "127.0.0.1"] };

    resetter.observe(overlay([member]));
    resetter.observe(overlay([{ ...member, node: "down", shutsDown: true }]));

    await eventuallyPasses(async () => {
      expect(await entriesOf(inside)).not.toContain("10.0.0.2 ESTABLISHED");
    });
    expect(await direct()).not.toBe("");
    await clock.advance(15_000);
    await eventuallyPasses(async () => expect(await direct()).toBe(""));
  });
});
