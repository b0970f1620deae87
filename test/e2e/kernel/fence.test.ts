// The fence with the real kernel, the real renewer's process and real connections.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, onTestFinished, test, vi } from "vitest";

import { LEASE_RENEWER } from "../../../deploy/lab/built-programs.js";
import { macOf } from "../../../shared/model/mac-address.js";
import { COPY_LEASE, type PoolAssignments } from "../../../shared/model/standby/replication.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock as clock } from "../../../shared/ports/system-clock.js";
import { RENEW_AT_LEADER } from "../../../shared/rpc/leases-rpc.js";
import { RpcServer } from "../../../shared/rpc/rpc-server.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { whyNoFence } from "../../../worker/volumes/fence/fence-support.js";
import { RenewerProcess } from "../../../worker/volumes/fence/renewer/renewer-process.js";
import { serveRenewals, standbyGrantor } from "../../../worker/volumes/fence/standby-grantor.js";
import { testCluster } from "../../identities.js";
import { namespacePath, Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";
import { FencedHost, NEVER, poolWith } from "../../standbys/fence-fixture.js";

const TASK = "10.9.0.2";
const NEIGHBOUR = "10.9.0.3";

const ECHO = `
  require("net").createServer((s) => s.on("error", () => {}).pipe(s)).listen(80, "::", () => console.log("ready"));`;
/** Keeps one connection to each target, and prints its name for each echo. A fence must not end it. */
const TALKER = `
  for (const [name, [host, port]] of Object.entries(JSON.parse(process.argv[1]))) {
    const socket = require("net").connect({ host, port, noDelay: true });
    socket.on("data", () => { console.log(name); setTimeout(() => socket.write("?"), 50); }).write("?");
  }`;

/** A host with the task and its neighbour on a bridge, and a visitor outside who uses a published port. */
function addNamespaces(spaces: Namespaces) {
  const outside = spaces.addSwitch();
  const host = spaces.addHost("host", outside, "192.0.2.1/24");
  const sh = (space: string, text: string): string => runInside(space, ["sh", "-ec", text]);
  sh(outside, "ip addr add 192.0.2.9/24 dev br0; ip route add 10.9.0.0/24 via 192.0.2.1");
  sh(host, "ip link add skep1 up type bridge; ip addr add 10.9.0.1/24 dev skep1");
  sh(host, "ip addr add fd09::1/64 dev skep1 nodad");
  const publish = `chain ports { type nat hook prerouting priority -110; tcp dport 8080 dnat to ${TASK}:80; }`;
  runInside(host, ["nft", `table ip published {\n${publish}\n}`]);
  const add = (role: string, address: string): string => {
    const link = { bridge: "skep1", prefix: 24, gateway: "10.9.0.1", mac: macOf([address]) };
    return spaces.addContainer(role, host, { ...link, address });
  };
  const task = add("task", TASK);
  sh(task, "ip addr add fd09::2/64 dev eth0 nodad");
  return { outside, host, task, neighbour: add("other", NEIGHBOUR) };
}

/** @returns the time of the last echo on each path */
async function startTraffic({ host, neighbour, outside, task }: ReturnType<typeof addNamespaces>) {
  const children: ChildProcess[] = [];
  onTestFinished(() => children.forEach((child) => child.kill("SIGKILL")));
  const start = (space: string, ...args: string[]) => {
    const command = [`--net=${namespacePath(space)}`, process.execPath, "-e", ...args];
    const child = spawn("nsenter", command, { stdio: ["ignore", "pipe", "inherit"] });
    children.push(child);
    return child.stdout;
  };
  await Promise.all([task, neighbour, outside].map((space) => once(start(space, ECHO), "data")));
  const echoedMs = new Map<string, number>();
  const talk = (space: string, targets: Record<string, [string, number]>): void => {
    for (const name of Object.keys(targets)) echoedMs.set(name, -Infinity);
    createInterface(start(space, TALKER, JSON.stringify(targets))).on("line", (name) =>
      echoedMs.set(name, clock.nowMs()),
    );
  };
  talk(outside, { published: ["192.0.2.1", 8080] });
  talk(host, { router: [TASK, 80], ipv6: ["fd09::2", 80], unrelated: [NEIGHBOUR, 80] });
  talk(neighbour, { fromNeighbour: [TASK, 80] });
  talk(task, { toNeighbour: [NEIGHBOUR, 80], toOutside: ["192.0.2.9", 80] });
  const heardSince = (sinceMs: number): string[] =>
    [...echoedMs].filter(([, atMs]) => atMs > sinceMs).map(([name]) => name);
  const allAnswer = async (): Promise<void> => {
    const sinceMs = clock.nowMs();
    await waitFor(() => expect(heardSince(sinceMs)).toEqual([...echoedMs.keys()]));
  };
  /** The pause lets the echoes arrive that were on their way. */
  const expectCutOff = async (): Promise<void> => {
    await sleep(200);
    const sinceMs = clock.nowMs();
    await sleep(1_500);
    await waitFor(() => expect(heardSince(sinceMs)).toEqual(["unrelated"]));
  };
  await allAnswer();
  return { allAnswer, expectCutOff };
}

/** The renewer reaches the grantors on this machine's loopback, and only its `nft` runs in the host's namespace. */
function nftIn(folder: string, host: string): void {
  const nft = realpathSync(runInside(host, ["sh", "-c", "command -v nft"]).trim());
  const named = `${folder}/named-$$/\${0##*/}`;
  const script = `#!/bin/sh\nmkdir ${folder}/named-$$; ln -s ${nft} ${named}\nexec nsenter --net=${namespacePath(host)} ${named} "$@"\n`;
  writeFileSync(join(folder, "nft"), script, { mode: 0o755 });
}

async function setUp(spaces: Namespaces) {
  const names = addNamespaces(spaces);
  const folder = mkdtempSync(join(tmpdir(), "skep-fence-"));
  nftIn(folder, names.host);
  const cluster = await testCluster();
  const [primary, standby] = [await cluster.certify("worker"), await cluster.certify("manager")];
  const { identity, nodeId } = primary;
  const grantors: { assigned?: PoolAssignments; byLeader: string[] } = { byLeader: [] };
  const assignments = () => grantors.assigned;
  const grantor = standbyGrantor({ nodeId: standby.nodeId, clock, assignments });
  const server = new RpcServer({ identity: standby.identity, clock, logger: silentLogger });
  serveRenewals(server, grantor);
  server.unary(RENEW_AT_LEADER, () =>
    Promise.resolve({ grantedIds: grantors.byLeader, revoked: [] }),
  );
  const address = `127.0.0.1:${await server.listen({ host: "127.0.0.1", port: 0 })}`;
  const lease = { id: "lease-1", standbyId: standby.nodeId, address };
  const path = `${folder}:${PATH}`;
  const kernel = new Kernel({ path });
  const command = [process.execPath, LEASE_RENEWER, path] as const;
  const options = { command, kernel, identity, clock, logger: silentLogger };
  const renewer = () => new RenewerProcess({ ...options, folder: join(folder, "fence") });
  const host = new FencedHost(nodeId, clock, renewer);
  host.managers = [address];
  const assign = (revokedBy?: string): void => {
    grantors.assigned = poolWith(nodeId, lease, revokedBy);
    host.setPool(grantors.assigned);
  };
  assign();
  await host.startDaemon();
  const taskId = host.assign("task", [TASK]);
  const nft = (text: string): string => runInside(names.host, ["nft", text]);
  const pid = (): number =>
    (JSON.parse(readFileSync(join(folder, "fence/process.json"), "utf8")) as { pid: number }).pid;
  const tearDown = async (): Promise<void> => {
    await host.stopDaemon();
    await host.fence.remove(NEVER);
    server.close();
    rmSync(folder, { recursive: true });
  };
  const parts = { names, host, taskId, kernel, grantor, grantors, assign, nft, pid };
  return { ...parts, [Symbol.asyncDispose]: tearDown };
}

describeWithLab("the fence", () => {
  test("cuts every path when skepd and the renewer hang, and opens them again", async () => {
    using spaces = new Namespaces();
    await using world = await setUp(spaces);
    const { assign, grantor, grantors, host, nft, pid } = world;
    expect(await whyNoFence(world.kernel)).toBeUndefined();
    let rulesAtStart = "";
    host.onStart = () => (rulesAtStart = nft("list table bridge skep_fence"));
    await host.engine.start(world.taskId, NEVER);
    expect(rulesAtStart).toContain(macOf([TASK]));
    const traffic = await startTraffic(world.names);

    // Without skepd, the renewer keeps the lease beyond its duration.
    await host.stopDaemon();
    await sleep(COPY_LEASE.durationMs + 1_000);
    await traffic.allAnswer();

    process.kill(pid(), "SIGSTOP");
    assign("recovery");
    await grantor.untilEnded(["lease-1"], NEVER);
    await traffic.expectCutOff();
    process.kill(pid(), "SIGCONT");
    await traffic.expectCutOff();

    grantors.byLeader = ["lease-1"];
    await traffic.allAnswer();

    // A renewer that runs closes the gate before the grantor's wait ends.
    grantors.byLeader = [];
    const renew = vi.spyOn(grantor, "renew");
    assign();
    await waitFor(() => expect(renew).toHaveReturnedWith({ grantedIds: ["lease-1"], revoked: [] }));
    assign("second");
    await grantor.untilEnded(["lease-1"], NEVER);
    await traffic.expectCutOff();
    const surrendered = [{ leaseId: "lease-1", revokedBy: "second" }];
    expect(renew.mock.calls.map(([, request]) => request.surrendered)).toContainEqual(surrendered);
  });

  test("stays closed through restarts and a flush, until its copy is current without a lease", async () => {
    using spaces = new Namespaces();
    await using world = await setUp(spaces);
    const { host, nft, pid } = world;
    await host.engine.start(world.taskId, NEVER);
    const traffic = await startTraffic(world.names);
    world.grantors.assigned = { replications: [], currentCopies: [] };
    host.setPool(world.grantors.assigned);
    host.tasks.clear();
    await world.grantor.untilEnded(["lease-1"], NEVER);

    for (const signal of ["SIGKILL", "SIGSTOP"]) {
      await host.stopDaemon();
      const former = pid();
      process.kill(former, signal);
      await host.startDaemon();
      await waitFor(() => expect(pid()).not.toBe(former));
      await traffic.expectCutOff();
    }
    await host.stopDaemon();
    nft("flush ruleset bridge");
    await waitFor(() => expect(nft("list ruleset bridge")).toContain("drop"));
    await traffic.expectCutOff();

    const last = pid();
    await host.startDaemon();
    host.setPool({ replications: [], currentCopies: ["copy-1"] });
    await traffic.allAnswer();
    await waitFor(() => expect(nft("list ruleset bridge")).not.toContain("drop"));

    // The renewer stays for as long as the host has a copy that can get a lease.
    host.setPool({ replications: [], currentCopies: [] });
    await waitFor(() => expect(nft("list ruleset bridge")).toBe(""));
    await waitFor(() => expect(() => process.kill(last, 0)).toThrow("ESRCH"));
  });

  test("keeps its gates open for the next renewer, under a name that is no drift", async () => {
    using spaces = new Namespaces();
    await using world = await setUp(spaces);
    const { host, nft, pid } = world;
    await host.engine.start(world.taskId, NEVER);
    await waitFor(() => expect(nft("list ruleset bridge")).toContain("@tickets"));
    const monitor = spawn(
      "nsenter",
      [`--net=${namespacePath(world.names.host)}`, "nft", "monitor"],
      {
        env: { PATH },
      },
    );
    onTestFinished(() => void monitor.kill());
    let changes = "";
    monitor.stdout.setEncoding("utf8").on("data", (text: string) => (changes += text));
    const writers = () => [...changes.matchAll(/by process (\d+) \((.*)\)/g)];
    await waitFor(() => expect(writers()).not.toEqual([]));

    process.kill(pid(), "SIGKILL");
    await waitFor(() => expect(new Set(writers().map(([, writer]) => writer)).size).toBe(2));

    expect(new Set(writers().map(([, , name]) => name))).toEqual(new Set(["skep-nft"]));
    const rules = changes.split("\n").filter((line) => line.startsWith("add rule"));
    expect(rules.length).toBeGreaterThan(0);
    expect(rules.filter((rule) => !rule.includes(" ticket "))).toEqual([]);
  });
});
