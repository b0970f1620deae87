import { expect, test } from "vitest";

import { freeVni } from "../../../manager/allocation/core/vni-pool.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import { IngressReconciler } from "../../../worker/network/ingress/ingress-reconciler.js";
import { bridgeName } from "../../../worker/network/kernel/core/link-names.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { OverlayReconciler } from "../../../worker/network/overlay/overlay-reconciler.js";
import { VipReconciler } from "../../../worker/network/vip/vip-reconciler.js";
import { namespacePath, Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { answersTo, Server } from "../../network/servers-and-clients.js";
import { createHosts, nameOf, publishPort, type TestHosts } from "../../network/test-hosts.js";
import {
  gatewayOf,
  HOSTS,
  macOf,
  nodeNetworksFor,
  serviceOf,
  type TestNetwork,
  type TestTask,
  withIpv6,
} from "../../network/two-hosts.js";
import { describeWithLab } from "../../setup/requirements.js";

const [HOST1, HOST2] = HOSTS;
const VIP = "10.250.1.2";

const TASKS: readonly TestTask[] = [
  { taskId: "a" as TaskId, nodeId: HOST1.nodeId, address: "10.250.1.5" },
  { taskId: "b" as TaskId, nodeId: HOST2.nodeId, address: "10.250.1.6" },
  { taskId: "c" as TaskId, nodeId: HOST2.nodeId, address: "10.250.1.7" },
];
const NET: TestNetwork = {
  name: "net1",
  vni: 4097,
  kind: "ingress",
  net: "10.250.1",
  tasks: TASKS,
  services: [serviceOf("web", VIP, ["10.250.1.6", "10.250.1.7"])],
};
const OTHER: TestNetwork = { name: "net2", vni: 4098, kind: "overlay", net: "10.250.2", tasks: [] };

/** The first host's networks, with these backends of the service. */
function networksWith(backends: readonly string[]): NodeNetworks {
  const network = { ...NET, services: [serviceOf("web", VIP, backends)] };
  return nodeNetworksFor(HOST1.nodeId, [network]);
}

function kernelOf({ hosts }: TestHosts): Kernel {
  return hosts[0]?.kernel ?? new Kernel({ path: PATH });
}

describeWithLab("in the kernel", () => {
  test("tasks of one network reach each other and all gateways across hosts", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, [NET, OTHER]);
    const targets = [
      ...TASKS.map(({ address }) => address),
      ...HOSTS.map(({ nodeId }) => gatewayOf(NET, nodeId)),
    ];
    for (const from of ["a", "b", "c"]) {
      for (const host of targets) {
        // No server listens there, so a refusal proves that the address is reachable.
        const answers = await answersTo(nameOf(world, from), { host, port: 9 });
        expect(answers, `${from} to ${host}`).toEqual({ ECONNREFUSED: 1 });
      }
    }
  });

  test("an address that was on another host is reached here before its new task has sent anything", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, [NET]);
    const address = "10.250.1.6";
    const reached = { ECONNREFUSED: 1 };
    expect(await answersTo(nameOf(world, "a"), { host: address, port: 9 })).toEqual(reached);

    runInside(nameOf(world, "b"), ["ip", "link", "set", "eth0", "down"]);
    const moved = TASKS.map((task) =>
      task.address === address ? { ...task, nodeId: HOST1.nodeId } : task,
    );
    for (const { kernel, nodeId } of world.hosts) {
      const reconciler = new OverlayReconciler(kernel);
      await reconciler.apply(nodeNetworksFor(nodeId, [{ ...NET, tasks: moved }]));
      reconciler.closeIdle();
    }
    const link = { bridge: bridgeName(NET), mac: macOf(address), address, prefix: 24 };
    const gateway = gatewayOf(NET, HOST1.nodeId);
    spaces.addContainer("new", world.hosts[0]!.name, { ...link, gateway, ipv6: "off" });
    expect(await answersTo(nameOf(world, "c"), { host: address, port: 9 })).toEqual(reached);
  });

  test("a network that is removed and added again has all its devices and entries", async () => {
    using spaces = new Namespaces();
    const { hosts } = await createHosts(spaces, [NET, OTHER]);
    const [{ nodeId, kernel }] = hosts as [(typeof hosts)[number]];
    const reconciler = new OverlayReconciler(kernel);
    for (const networks of [[NET, OTHER], [OTHER], [NET, OTHER], [NET], [NET, OTHER]]) {
      const node = nodeNetworksFor(nodeId, networks);
      await reconciler.apply(node);
      expect(await new OverlayReconciler(kernel).repair(node)).toEqual([]);
    }
  });

  test("a second run changes nothing, and drift is repaired", async () => {
    using spaces = new Namespaces();
    const { hosts } = await createHosts(spaces, [NET, OTHER]);
    const [
      { name, nodeId, kernel } = {
        name: "",
        nodeId: HOST1.nodeId,
        kernel: new Kernel({ path: PATH }),
      },
    ] = hosts;
    const reconciler = new OverlayReconciler(kernel);
    const node = nodeNetworksFor(nodeId, [NET, OTHER]);
    expect(await reconciler.repair(node)).toEqual([]);
    for (const damage of [
      ["ip", "link", "delete", "skep4097"],
      ["ip", "link", "delete", "skvx4098"],
      ["ip", "link", "set", "skvx4097", "nomaster"],
      ["ip", "link", "set", "skep4098", "down"],
      ["ip", "link", "set", "skep4097", "address", "02:00:00:00:00:01"],
      ["ip", "address", "flush", "dev", "skep4097"],
      ["ip", "route", "delete", "10.250.1.0/24", "dev", "skep4097"],
      ["bridge", "fdb", "del", macOf("10.250.1.6"), "dev", "skvx4097", "dst", HOST2.address],
      ["ip", "neighbour", "del", "10.250.1.6", "dev", "skvx4097"],
      [
        "bridge",
        "fdb",
        "replace",
        macOf("10.250.1.6"),
        "dev",
        "skvx4097",
        "dst",
        "192.0.2.9",
        "self",
        "static",
      ],
    ]) {
      runInside(name, damage);
      expect(await reconciler.repair(node), damage.join(" ")).not.toEqual([]);
      expect(await reconciler.repair(node), `after ${damage.join(" ")}`).toEqual([]);
    }
    await reconciler.apply(nodeNetworksFor(nodeId, [OTHER]));
    expect(runInside(name, ["ip", "-brief", "link"])).not.toContain("4097");
    runInside(name, ["ip", "link", "add", "skep777", "type", "bridge"]);
    await reconciler.remove();
    expect(runInside(name, ["ip", "-brief", "link"])).not.toMatch(/409\d/);
    expect(runInside(name, ["ip", "-brief", "link"])).toContain("skep777");
  });

  test("a bridge that the engine has created again after a boot is removed too", async () => {
    using spaces = new Namespaces();
    const { hosts } = await createHosts(spaces, [NET]);
    const { kernel, name, nodeId } = hosts[0]!;
    const reconciler = new OverlayReconciler(kernel);
    await reconciler.remove();
    runInside(name, ["ip", "link", "add", "skep4097", "type", "bridge"]);
    await reconciler.remove(nodeNetworksFor(nodeId, [NET]).networks);
    expect(runInside(name, ["ip", "-brief", "link"])).not.toContain("4097");
  });

  test("drift of IPv6 settings is repaired", async () => {
    using spaces = new Namespaces();
    const { hosts } = await createHosts(spaces, [NET, OTHER]);
    const { kernel, name, nodeId } = hosts[0]!;
    const reconciler = new OverlayReconciler(kernel);
    const node = withIpv6(nodeNetworksFor(nodeId, [NET, OTHER]));
    await reconciler.apply(node);
    expect(await reconciler.repair(node)).toEqual([]);
    for (const damage of ["route delete fd00:1::/64", "address delete fd00:1::1/64"]) {
      runInside(name, ["ip", "-6", ...damage.split(" "), "dev", "skep4098"]);
      expect(await reconciler.repair(node), damage).not.toEqual([]);
      expect(await reconciler.repair(node), `after ${damage}`).toEqual([]);
    }
    await reconciler.apply(nodeNetworksFor(nodeId, [NET, OTHER]));
    expect(runInside(name, ["ip", "-6", "route"])).not.toContain("fd00:");
  });

  test("a virtual address is balanced evenly over its backends and keeps the source address", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, [NET]);
    const a = nameOf(world, "a");
    await using own = await Server.start(a, "a", 80);
    await using _b = await Server.start(nameOf(world, "b"), "b", 80);
    await using _c = await Server.start(nameOf(world, "c"), "c", 80);
    const failures: unknown[] = [];
    const reconciler = new VipReconciler(kernelOf(world), (_task, cause) => failures.push(cause));
    reconciler.addTask("a" as TaskId, own.pid);
    expect([...(await reconciler.apply(networksWith(["10.250.1.6", "10.250.1.7"])))]).toEqual([
      "a",
    ]);
    const answers = await answersTo(a, { host: VIP, port: 80 }, 400);
    expect(Object.keys(answers).sort()).toEqual(["b 10.250.1.5", "c 10.250.1.5"]);
    // A binomial distribution with 400 samples: seven standard deviations.
    for (const count of Object.values(answers)) expect(count).toBeGreaterThan(130);
    const datagrams = await answersTo(a, { host: VIP, port: 80, protocol: "udp" }, 50);
    expect(Object.keys(datagrams).sort()).toEqual(["b 10.250.1.5", "c 10.250.1.5"]);

    await reconciler.apply(networksWith(["10.250.1.7"]));
    await reconciler.applyDeferred();
    expect(await answersTo(a, { host: VIP, port: 80 }, 20)).toEqual({ "c 10.250.1.5": 20 });
    await reconciler.apply(networksWith(["10.250.1.5"]));
    await reconciler.applyDeferred();
    const itself = await answersTo(a, { host: VIP, port: 80 });
    expect(itself).toEqual({ "a 10.250.1.5": 1 });
    await reconciler.apply(networksWith([]));
    await reconciler.applyDeferred();
    expect(await answersTo(a, { host: VIP, port: 80 }, 2)).toEqual({ ECONNREFUSED: 2 });

    const wanted = networksWith(["10.250.1.7"]);
    await reconciler.apply(wanted);
    runInside(a, ["nft", "flush", "ruleset"]);
    expect(await reconciler.repair(wanted, "a" as TaskId)).toEqual(["add table ip skep_vip"]);
    expect(await reconciler.repair(wanted, "a" as TaskId)).toEqual([]);
    expect(await answersTo(a, { host: VIP, port: 80 })).toEqual({ "c 10.250.1.5": 1 });
    expect(failures).toEqual([]);
    reconciler.closeIdle();
  });

  test("an attached container to which its engine gave another MAC address is reached", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, [NET]);
    const [a, b] = [nameOf(world, "a"), nameOf(world, "b")];
    await using server = await Server.start(b, "b", 80);
    runInside(b, ["ip", "link", "set", "eth0", "address", "8e:11:22:33:44:55"]);
    const target = { host: "10.250.1.6", port: 80 };
    expect(await answersTo(a, { ...target, limitMs: 2_000 })).toEqual({ timeout: 1 });

    const state = nodeNetworksFor(HOST2.nodeId, [NET]);
    const networks = state.networks.map((network) => ({
      ...network,
      endpoints: network.endpoints.map((one) => ({ ...one, kind: "attachment" as const })),
    }));
    const kernel = world.hosts[1]?.kernel ?? new Kernel({ path: PATH });
    const failures: unknown[] = [];
    const reconciler = new VipReconciler(kernel, (_task, cause) => failures.push(cause));
    reconciler.addTask("b" as TaskId, server.pid);
    await reconciler.apply({ ...state, networks });
    reconciler.closeIdle();
    expect(failures).toEqual([]);
    expect(await answersTo(a, target)).toEqual({ "b 10.250.1.5": 1 });
  });

  test.each([0, 1, 2])(
    "a port that keeps the client's address serves a task on two networks with rp_filter=%i",
    async (filter) => {
      using spaces = new Namespaces();
      const world = await createHosts(spaces, [NET, OTHER]);
      const [{ kernel, name, nodeId }] = world.hosts as [TestHosts["hosts"][number]];
      const a = nameOf(world, "a");
      const outside = spaces.addHost("outside", spaces.switchName, "192.0.2.9/24");
      // The task's default gateway is on its other network.
      const gateway = gatewayOf(OTHER, nodeId);
      runInside(name, ["ip", "link", "add", "va2", "type", "veth", "peer", "eth1", "netns", a]);
      runInside(name, ["ip", "link", "set", "va2", "master", "skep4098", "up"]);
      const connect = `ip address add 10.250.2.5/24 dev eth1; ip link set eth1 up; ip route replace default via ${gateway}`;
      runInside(a, ["sh", "-ec", connect]);
      for (const namespace of [name, a]) {
        const set = `for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo ${filter} > $file; done`;
        runInside(namespace, ["sh", "-ec", set]);
      }
      const tasks = [{ taskId: "a" as TaskId, nodeId, address: "10.250.2.5" }];
      const node = nodeNetworksFor(
        nodeId,
        [NET, { ...OTHER, tasks }],
        [
          {
            ...{ protocol: "tcp", publishedPort: 8080, targetPort: 80, spread: "local" },
            backends: [{ address: "10.250.1.5", nodeId }],
          },
        ],
      );
      await using server = await Server.start(a, "a", 80);
      const ingress = new IngressReconciler(kernel, nodeId);
      await ingress.apply(node);
      await ingress.applyDeferred(node, []);
      const vips = new VipReconciler(kernel, (_task, cause) => expect.unreachable(String(cause)));
      vips.addTask("a" as TaskId, server.pid);
      await vips.apply(node);
      await vips.repair(node, "a" as TaskId);
      const answers = await answersTo(outside, { host: HOST1.address, port: 8080 });
      expect(answers).toEqual({ "a 192.0.2.9": 1 });
      ingress.closeIdle();
      vips.closeIdle();
    },
  );

  test("Docker Swarm's overlays may run on the same host", async () => {
    using spaces = new Namespaces();
    const host = spaces.addHost("host", spaces.addSwitch(), `${HOST1.address}/24`);
    const sandbox = spaces.add("sandbox");
    const vni = freeVni([], 0);
    // As Docker's overlay driver does it for the first network.
    const device = "type vxlan id 4096 dstport 4789 proxy l2miss l3miss nolearning";
    runInside(host, ["sh", "-ec", `ip link add vx-001000 ${device}`]);
    runInside(host, ["ip", "link", "set", "vx-001000", "netns", sandbox]);
    const kernel = new Kernel({ path: PATH, namespace: namespacePath(host) });
    const create = async (id: number): Promise<void> => {
      const reconciler = new OverlayReconciler(kernel);
      const node = nodeNetworksFor(HOST1.nodeId, [{ ...NET, vni: id }]);
      await reconciler.apply(node).finally(() => reconciler.closeIdle());
    };
    await expect(create(4096)).rejects.toThrow(/exists/);
    await create(vni ?? 0);
    expect(runInside(host, ["ip", "-details", "link"])).toContain(`vxlan id ${vni} `);
  });

  test("every host balances a published port evenly, from outside and on loopback", async () => {
    using spaces = new Namespaces();
    const world = await createHosts(spaces, [NET]);
    const backends = TASKS.slice(1).map(({ address, nodeId }) => ({ address, nodeId }));
    await publishPort(world, [NET], { publishedPort: 8080, backends });
    await using _b = await Server.start(nameOf(world, "b"), "b", 80);
    await using _c = await Server.start(nameOf(world, "c"), "c", 80);
    const outside = spaces.addHost("outside", world.spaces.switchName, "192.0.2.9/24");
    for (const { name, nodeId } of world.hosts) {
      const gateway = gatewayOf(NET, nodeId);
      const host = HOSTS.find((one) => one.nodeId === nodeId)?.address ?? "";
      for (const [from, to] of [
        [outside, host],
        [name, host],
        [name, "127.0.0.1"],
      ] as const) {
        const answers = await answersTo(from, { host: to, port: 8080 }, 100);
        expect(answers, `${from} to ${to}`).toEqual({ [`b ${gateway}`]: 50, [`c ${gateway}`]: 50 });
      }
    }
  });
});
