// Tasks cannot reach other networks, whatever routes they or hosts outside add, and even with the
// host's own firewall open.
import { expect, test } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import { IngressReconciler } from "../../../worker/network/ingress/ingress-reconciler.js";
import { OverlayReconciler } from "../../../worker/network/overlay/overlay-reconciler.js";
import { Namespaces, runInside } from "../../network/namespaces.js";
import { answersTo, Server } from "../../network/servers-and-clients.js";
import { createHosts, nameOf, publishPort, type TestHosts } from "../../network/test-hosts.js";
import {
  gatewayOf,
  HOSTS,
  nodeNetworksFor,
  type TestNetwork,
  withIpv6,
} from "../../network/two-hosts.js";
import { describeWithLab } from "../../setup/requirements.js";

const [HOST1, HOST2] = HOSTS;
const PORT = 8080;

const INGRESS: TestNetwork = {
  name: "ingress",
  vni: 4096,
  kind: "ingress",
  net: "10.250.0",
  tasks: [
    { taskId: "in1" as TaskId, nodeId: HOST1.nodeId, address: "10.250.0.5" },
    { taskId: "in2" as TaskId, nodeId: HOST2.nodeId, address: "10.250.0.6" },
  ],
};
const FRONT: TestNetwork = {
  name: "front",
  vni: 4097,
  kind: "overlay",
  net: "10.250.1",
  tasks: [
    { taskId: "a1" as TaskId, nodeId: HOST1.nodeId, address: "10.250.1.5" },
    { taskId: "a2" as TaskId, nodeId: HOST2.nodeId, address: "10.250.1.6" },
  ],
};
const BACK: TestNetwork = {
  name: "back",
  vni: 4098,
  kind: "overlay",
  net: "10.250.2",
  tasks: [
    { taskId: "b1" as TaskId, nodeId: HOST1.nodeId, address: "10.250.2.5" },
    { taskId: "b2" as TaskId, nodeId: HOST2.nodeId, address: "10.250.2.6" },
  ],
};
const NETWORKS = [INGRESS, FRONT, BACK];
const OTHERS = [INGRESS, BACK];
const TARGETS = OTHERS.flatMap(({ tasks }) => tasks);
const TIMEOUT = { timeout: 1 };
/** The wait for an answer that must not come. The kernel answers a handshake at once. */
const SILENCE_MS = 2_000;

/** Counts the packets that the namespace receives from now on. */
function count(namespace: string): void {
  const hook = "type filter hook input priority 0;";
  runInside(
    namespace,
    ["nft", "-f", "-"],
    `table ip seen {\nchain heard {\n${hook}\ncounter\n}\n}\n`,
  );
}

function counted(namespace: string): string {
  const listed = runInside(namespace, ["nft", "list", "table", "ip", "seen"]);
  return /counter packets (\d+)/.exec(listed)?.[1] ?? "";
}

async function openPort(world: TestHosts): Promise<void> {
  const backends = INGRESS.tasks.map(({ address, nodeId }) => ({ address, nodeId }));
  await publishPort(world, NETWORKS, { publishedPort: PORT, backends });
}

async function expectUnreachable(from: string): Promise<void> {
  const tries = TARGETS.flatMap(({ address: host }) =>
    (["tcp", "udp"] as const).map((protocol) =>
      answersTo(from, { host, port: 80, protocol, limitMs: SILENCE_MS }),
    ),
  );
  for (const answers of await Promise.all(tries)) expect(answers).toEqual(TIMEOUT);
}

describeWithLab("tasks of other networks", () => {
  test("are unreachable by the default route, through any host's gateway, and from outside", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, NETWORKS);
    await openPort(world);
    const a1 = nameOf(world, "a1");
    await using _in1 = await Server.start(nameOf(world, "in1"), "in1", 80);
    await using _in2 = await Server.start(nameOf(world, "in2"), "in2", 80);
    await using _a2 = await Server.start(nameOf(world, "a2"), "a2", 80);
    const targets = TARGETS.map(({ taskId }) => nameOf(world, taskId));
    for (const target of targets) count(target);

    await expectUnreachable(a1);
    for (const { nodeId } of HOSTS) {
      for (const { net } of OTHERS) {
        runInside(a1, ["ip", "route", "replace", `${net}.0/24`, "via", gatewayOf(FRONT, nodeId)]);
      }
      await expectUnreachable(a1);
    }
    const outside = spaces.addHost("outside", spaces.switchName, "192.0.2.9/24");
    for (const { address } of HOSTS) {
      runInside(outside, ["ip", "route", "replace", "10.250.0.0/16", "via", address]);
      await expectUnreachable(outside);
    }
    expect(targets.map(counted)).toEqual(targets.map(() => "0"));

    // Permitted traffic passes: within a network, to published ports, and to the outside.
    expect(await answersTo(a1, { host: "10.250.1.6", port: 80 })).toEqual({ "a2 10.250.1.5": 1 });
    const published = await answersTo(a1, { host: HOST1.address, port: PORT }, 10);
    expect(Object.values(published)).toEqual([5, 5]);
    const withinBack = await answersTo(nameOf(world, "b1"), { host: "10.250.2.6", port: 80 });
    expect(withinBack).toEqual({ ECONNREFUSED: 1 });
    // The counters see packets that do arrive.
    for (const target of targets) expect(Number(counted(target)), target).toBeGreaterThan(0);
    await using _out = await Server.start(outside, "outside", 80);
    expect(await answersTo(a1, { host: "192.0.2.9", port: 80 })).toEqual({
      [`outside ${HOST1.address}`]: 1,
    });
  });

  test("are unreachable over IPv6 too, unlike those of the same network", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, NETWORKS);
    const [{ kernel, name, nodeId }] = world.hosts as [TestHosts["hosts"][number]];
    const node = withIpv6(nodeNetworksFor(nodeId, NETWORKS));
    await new OverlayReconciler(kernel).apply(node);
    runInside(name, ["sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding"]);
    const reconciler = new IngressReconciler(kernel, nodeId);
    for (const [taskId, address, gateway] of [
      ["a1", "fd00:1::5/64", "fd00:1::1"],
      ["b1", "fd00:2::5/64", "fd00:2::1"],
    ] as const) {
      const namespace = nameOf(world, taskId);
      runInside(namespace, ["ip", "address", "add", address, "dev", "eth0", "nodad"]);
      runInside(namespace, ["ip", "route", "add", "default", "via", gateway]);
    }
    const a1 = nameOf(world, "a1");
    // No server listens there, so a refusal proves that the address is reachable.
    const reached = { ECONNREFUSED: 1 };
    const b1 = { host: "fd00:2::5", port: 9 };
    expect(await answersTo(a1, b1)).toEqual(reached);
    await reconciler.apply(node);
    expect(await answersTo(a1, { host: "fd00:1::1", port: 9 })).toEqual(reached);
    expect(await answersTo(a1, { ...b1, limitMs: SILENCE_MS })).toEqual(TIMEOUT);
    await reconciler.apply(nodeNetworksFor(nodeId, NETWORKS));
    expect(await answersTo(a1, b1)).toEqual(reached);
    reconciler.closeIdle();
  });

  test("drift of the isolation rules is repaired", async () => {
    using spaces = new Namespaces();
    const { hosts } = await createHosts(spaces, NETWORKS);
    const { kernel, name, nodeId } = hosts[0]!;
    const reconciler = new IngressReconciler(kernel, nodeId);
    const node = nodeNetworksFor(nodeId, NETWORKS);
    await reconciler.apply(node);
    expect(await reconciler.repair(node)).toEqual([]);
    for (const damage of ["flush chain ip skep forward", "flush set ip skep overlays"]) {
      runInside(name, ["nft", damage]);
      expect(await reconciler.repair(node), damage).not.toEqual([]);
      expect(await reconciler.repair(node), damage).toEqual([]);
    }
    reconciler.closeIdle();
  });
});
