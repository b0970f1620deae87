import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { DNS_SERVER } from "../../../deploy/lab/built-programs.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { IngressPort } from "../../../shared/model/node-networks.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { DnsServerSupervisor } from "../../../worker/network/dns/dns-server-supervisor.js";
import { HostNetwork } from "../../../worker/network/host-network.js";
import type { Kernel } from "../../../worker/network/kernel/kernel.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { namespacePath, Namespaces, runInside } from "../../network/namespaces.js";
import { answersTo, lookup, Server } from "../../network/servers-and-clients.js";
import { createHosts, nameOf } from "../../network/test-hosts.js";
import {
  gatewayOf,
  HOSTS,
  nodeNetworksFor,
  serviceOf,
  type TestNetwork,
} from "../../network/two-hosts.js";
import { testLogger } from "../../setup/bug-watch.js";
import { describeWithLab } from "../../setup/requirements.js";
import { expectLatency } from "../../setup/tier.js";

const [HOST1, HOST2] = HOSTS;
const VIP = "10.250.1.2";
const REPAIR_LIMIT_MS = 5_000;
const NO_NAMES = { resolvers: [], search: [], options: [] };
const TASK_A = { taskId: "a" as TaskId, networkIds: ["id-of-net1"] };
const NEVER_ABORTED = new AbortController().signal;

const NET: TestNetwork = {
  name: "net1",
  vni: 4097,
  kind: "ingress",
  net: "10.250.1",
  tasks: [
    { taskId: "a" as TaskId, nodeId: HOST1.nodeId, address: "10.250.1.5" },
    { taskId: "b" as TaskId, nodeId: HOST2.nodeId, address: "10.250.1.6" },
  ],
  services: [serviceOf("web", VIP, ["10.250.1.6"])],
};
const PORT: IngressPort = {
  protocol: "tcp",
  publishedPort: 8080,
  targetPort: 80,
  spread: "cluster",
  backends: [{ address: "10.250.1.6", nodeId: HOST2.nodeId }],
};

/** Collects the logged drift repairs. */
class RepairLog {
  readonly changes: string[] = [];

  logger(): Logger {
    const warn: Logger["warn"] = (fields, message) => {
      testLogger.warn(fields, message);
      if (message === "drift repaired") this.changes.push(String(fields["what"]));
    };
    return { ...testLogger, warn, child: () => this.logger() };
  }

  /** A repair is logged once its whole group of settings is checked. */
  async waitFor(what: string, damage: string): Promise<void> {
    await eventuallyPasses(async () => expect(this.changes, damage).toContain(what));
  }
}

/** A host's network, running until the end of its scope. */
class Running implements AsyncDisposable {
  readonly network: HostNetwork;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: ConstructorParameters<typeof HostNetwork>[0]) {
    this.network = new HostNetwork(options);
    this.#running = this.network.run(this.#stop.signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }
}

function optionsFor(
  folder: string,
  host: {
    readonly nodeId: (typeof HOSTS)[number]["nodeId"];
    readonly name: string;
    readonly kernel: Kernel;
  },
): ConstructorParameters<typeof HostNetwork>[0] {
  const own = join(folder, host.nodeId);
  const hostResolvConf = join(folder, "resolv.conf");
  writeFileSync(hostResolvConf, "nameserver 192.0.2.53\nsearch corp.test\n");
  const command = [
    "nsenter",
    `--net=${namespacePath(host.name)}`,
    "--",
    process.execPath,
    DNS_SERVER,
  ] as const;
  return {
    nodeId: host.nodeId,
    folder: own,
    kernel: host.kernel,
    dnsServer: new DnsServerSupervisor({ folder: join(own, "names"), command }),
    hostResolvConf,
    clock: systemClock,
    logger: testLogger,
  };
}

describeWithLab("the network of a host", () => {
  test("follows the desired state, repairs drift, outlives the daemon, and is removed on leave", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const world = await createHosts(spaces, [NET]);
    const [host1, host2] = world.hosts;
    if (host1 === undefined || host2 === undefined) throw new Error("no hosts");
    const outside = spaces.addHost("outside", spaces.switchName, "192.0.2.9/24");
    const [a, b] = [nameOf(world, "a"), nameOf(world, "b")];
    const before = runInside(host1.name, [
      "sh",
      "-c",
      "iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER; iptables -S",
    ]);
    await using serverA = await Server.start(a, "a", 80);
    await using _b = await Server.start(b, "b", 80);
    const repairLog = new RepairLog();
    const options = { ...optionsFor(folder, host1), logger: repairLog.logger() };
    const gateway = gatewayOf(NET, HOST1.nodeId);

    const holds = async (): Promise<void> => {
      expect(await lookup(a, gateway, "web")).toEqual([VIP]);
      expect(await answersTo(a, { host: VIP, port: 80 })).toEqual({ "b 10.250.1.5": 1 });
      const answers = await answersTo(outside, { host: HOST1.address, port: 8080 });
      expect(answers).toEqual({ [`b ${gateway}`]: 1 });
      const local = await answersTo(host1.name, { host: "127.0.0.1", port: 8080 });
      expect(local).toEqual({ [`b ${gateway}`]: 1 });
    };

    {
      await using other = new Running(optionsFor(folder, host2));
      await other.network.update(nodeNetworksFor(HOST2.nodeId, [NET], [PORT]));
      await using running = new Running(options);
      const { network } = running;
      await network.update(nodeNetworksFor(HOST1.nodeId, [NET], [PORT]));
      const given = await network.prepare(TASK_A, NO_NAMES, NEVER_ABORTED);
      expect(readFileSync(given.resolvConf, "utf8")).toBe(
        `nameserver ${gateway}\nsearch corp.test\noptions ndots:0 timeout:3 attempts:3\n`,
      );
      expect(given.attachments).toMatchObject([{ bridges: ["skep4097"], mtu: 1450, name: "net1" }]);
      await network.waitUntilProgrammed("a" as TaskId, serverA.pid, NEVER_ABORTED);
      await eventuallyPasses(holds);

      expect(repairLog.changes).toEqual([]);
      for (const [space, what, damage] of [
        [
          host1.name,
          "ingress",
          "iptables -F SKEP-FORWARD; iptables -P FORWARD DROP; iptables -A FORWARD -i skep4097 -o skep4097 -j ACCEPT; iptables -A FORWARD -i skep4097 -j ACCEPT",
        ],
        [host1.name, "ingress", "nft flush ruleset"],
        [host1.name, "overlay", "ip link delete skep4097"],
        [host1.name, "overlay", "ip link delete skvx4097"],
        [host1.name, "ingress", "nft delete table ip skep"],
        [host1.name, "overlay", "ip address flush dev skep4097"],
        [host1.name, "overlay", "ip route delete 10.250.1.0/24"],
        [a, "virtual addresses", "nft flush ruleset"],
        [a, "virtual addresses", "nft delete table ip skep_vip"],
      ] as const) {
        repairLog.changes.length = 0;
        const damagedMs = performance.now();
        runInside(space, ["sh", "-c", damage]);
        await repairLog.waitFor(what, damage);
        await eventuallyPasses(holds);
        expectLatency(performance.now() - damagedMs, REPAIR_LIMIT_MS, damage);
      }
    }
    // Without the daemon, the kernel's state and the DNS server remain, with its IPv6 proxy.
    await holds();
    expect(await answersTo(host1.name, { host: "::1", port: 8080 })).toEqual({
      [`b ${gateway}`]: 1,
    });
    runInside(host1.name, [
      "sh",
      "-c",
      "nft flush ruleset; iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER",
    ]);
    {
      await using running = new Running(options);
      await running.network.waitUntilApplied(NEVER_ABORTED);
      await eventuallyPasses(holds);
      const changed = { ...NET, services: [serviceOf("web", VIP, ["10.250.1.5"])] };
      await running.network.update(nodeNetworksFor(HOST1.nodeId, [changed], [PORT]));
      await running.network.waitUntilApplied(NEVER_ABORTED);
      expect(await answersTo(a, { host: VIP, port: 80 })).toEqual({ "a 10.250.1.5": 1 });
    }
    runInside(host1.name, ["sh", "-c", "nft add table ip mine"]);
    // The DNS server is the only process that stays in the host's namespace.
    const processes = (): string => runInside(outside, ["ip", "netns", "pids", host1.name]);
    await eventuallyPasses(async () => expect(processes()).toMatch(/^\d+\n$/));
    // As after a boot, when the engine has created the bridge again.
    runInside(host1.name, ["ip", "link", "set", "skep4097", "alias", ""]);
    await new HostNetwork(options).removeAll();
    expect(runInside(host1.name, ["nft", "list", "tables"])).not.toContain("skep");
    expect(runInside(host1.name, ["nft", "list", "tables"])).toContain("mine");
    expect(runInside(host1.name, ["ip", "-brief", "link"])).not.toMatch(/skep|skvx/);
    expect(runInside(host1.name, ["iptables", "-S"])).toBe(before);
    await eventuallyPasses(async () => expect(processes()).toBe(""));
    await new HostNetwork(optionsFor(folder, host2)).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("resolves names whatever the host's firewall denies and whoever uses port 53", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const world = await createHosts(spaces, [NET]);
    const [host1] = world.hosts;
    if (host1 === undefined) throw new Error("no hosts");
    const a = nameOf(world, "a");
    await using serverA = await Server.start(a, "a", 80);
    await using _other = await Server.start(host1.name, "another DNS server", 53);
    const options = optionsFor(folder, host1);
    {
      await using running = new Running(options);
      const { network } = running;
      await network.update(nodeNetworksFor(HOST1.nodeId, [NET]));
      await network.prepare(TASK_A, NO_NAMES, NEVER_ABORTED);
      await network.waitUntilProgrammed("a" as TaskId, serverA.pid, NEVER_ABORTED);
      const resolves = async (): Promise<void> => {
        expect(await lookup(a, gatewayOf(NET, HOST1.nodeId), "web")).toEqual([VIP]);
      };
      await eventuallyPasses(resolves);
      runInside(host1.name, ["iptables", "-P", "INPUT", "DROP"]);
      await eventuallyPasses(resolves);
      runInside(a, ["nft", "flush", "ruleset"]);
      await eventuallyPasses(resolves);
    }
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("nothing waits for the namespace of a task that has ended", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const world = await createHosts(spaces, [NET]);
    const [host1] = world.hosts;
    if (host1 === undefined) throw new Error("no hosts");
    const server = await Server.start(nameOf(world, "a"), "a", 80);
    const { pid } = server;
    await server[Symbol.asyncDispose]();
    const options = optionsFor(folder, host1);
    {
      await using running = new Running(options);
      const { network } = running;
      await network.update(nodeNetworksFor(HOST1.nodeId, [NET]));
      await network.prepare(TASK_A, NO_NAMES, NEVER_ABORTED);
      const startedMs = performance.now();
      const signal = AbortSignal.timeout(WAIT_TIMEOUT_MS);
      const waiting = network.waitUntilProgrammed("a" as TaskId, pid, signal);
      await expect(waiting).resolves.toBeUndefined();
      expectLatency(performance.now() - startedMs, REPAIR_LIMIT_MS);
    }
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("published ports stay open when an engine puts its rules first", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const { hosts } = await createHosts(spaces, [NET]);
    const [host1] = hosts;
    if (host1 === undefined) throw new Error("no hosts");
    const run = (text: string): string => runInside(host1.name, ["sh", "-ec", text]);
    run("iptables -N DOCKER-USER; iptables -N DOCKER; iptables -A FORWARD -j DOCKER-USER");
    const options = optionsFor(folder, host1);
    const jumps = ["DOCKER-USER", "SKEP-FORWARD", "DOCKER"].map((to) => `-A FORWARD -j ${to}`);
    {
      await using running = new Running(options);
      await running.network.update(nodeNetworksFor(HOST1.nodeId, [NET], [PORT]));
      await running.network.waitUntilApplied(NEVER_ABORTED);
      const forwarding = (): string => run("iptables -S FORWARD");
      await eventuallyPasses(async () => expect(forwarding()).toContain(jumps[1]));
      // As version 20.10 does whenever a network is created.
      const first = (to: string): string => `iptables -I FORWARD -j ${to}`;
      run(`${first("DOCKER")}; iptables -D FORWARD -j DOCKER-USER; ${first("DOCKER-USER")}`);
      const damagedMs = performance.now();
      await eventuallyPasses(async () => expect(forwarding()).toContain(jumps.join("\n")));
      expectLatency(performance.now() - damagedMs, REPAIR_LIMIT_MS);
    }
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("its own changes are not reported as drift", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const { hosts } = await createHosts(spaces, [NET]);
    const [host1] = hosts;
    if (host1 === undefined) throw new Error("no hosts");
    runInside(host1.name, [
      "sh",
      "-c",
      "iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER",
    ]);
    const repairLog = new RepairLog();
    let aheadMs = 0;
    const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
    const options = { ...optionsFor(folder, host1), clock, logger: repairLog.logger() };
    {
      await using running = new Running(options);
      const { network } = running;
      await network.update(nodeNetworksFor(HOST1.nodeId, [{ ...NET, kind: "overlay" }]));
      await network.waitUntilApplied(NEVER_ABORTED);
      // A drift check is due, and everything it reads is new.
      aheadMs = 60_000;
      await network.update(nodeNetworksFor(HOST1.nodeId, [NET], [PORT]));
      await network.waitUntilApplied(NEVER_ABORTED);
      aheadMs = 120_000;
      await network.update(nodeNetworksFor(HOST1.nodeId, [NET], []));
      await network.waitUntilApplied(NEVER_ABORTED);
      expect(repairLog.changes).toEqual([]);
      // A foreign change is reported.
      const damage = "ip route delete 10.250.1.0/24";
      runInside(host1.name, damage.split(" "));
      aheadMs = 180_000;
      await repairLog.waitFor("overlay", damage);
    }
    expect(new Set(repairLog.changes)).toEqual(new Set(["overlay"]));
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("every update is reported once it is in the kernel", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const { hosts } = await createHosts(spaces, [NET]);
    const [host1] = hosts;
    if (host1 === undefined) throw new Error("no hosts");
    const options = optionsFor(folder, host1);
    {
      await using running = new Running(options);
      const { network } = running;
      for (let publishedPort = 8000; publishedPort < 8020; publishedPort++) {
        const port = { ...PORT, publishedPort };
        await new Promise<void>((resolve, reject) => {
          network.update(nodeNetworksFor(HOST1.nodeId, [NET], [port]), resolve).catch(reject);
        });
        const ports = runInside(host1.name, ["nft", "list", "map", "ip", "skep", "ports"]);
        expect(ports).toContain(`tcp . ${publishedPort} :`);
      }
    }
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });

  test("reports the step of a switch only once a restart would keep it", async () => {
    using spaces = new Namespaces();
    const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
    const [host1] = (await createHosts(spaces, [NET])).hosts;
    const options = optionsFor(folder, host1!);
    const plain = nodeNetworksFor(HOST1.nodeId, [NET]);
    const networks = plain.networks.map((network) => ({ ...network, switchStep: "clear 7" }));
    const unwritable = join(options.folder, "networks.json.new");
    mkdirSync(unwritable, { recursive: true });
    {
      await using running = new Running(options);
      const { network } = running;
      await expect(network.update({ ...plain, networks })).rejects.toThrow(unwritable);
      await network.waitUntilApplied(NEVER_ABORTED);
      expect((await network.describe()).Encryption).toEqual({});
      rmSync(unwritable, { recursive: true });
      await new Promise<void>((resolve) => void network.update({ ...plain, networks }, resolve));
      expect((await network.describe()).Encryption).toEqual({ Steps: { "id-of-net1": "clear 7" } });
    }
    await new HostNetwork(options).removeAll();
    rmSync(folder, { recursive: true });
  });
});
