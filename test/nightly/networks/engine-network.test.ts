// Real containers of two engines on overlay networks, without a cluster.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import Docker from "dockerode";
import { afterAll, beforeAll, expect, test } from "vitest";

import { DNS_SERVER } from "../../../deploy/lab/built-programs.js";
import type { ClusterId, NetworkId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { DockerEngine } from "../../../worker/engine/docker/docker-engine.js";
import { DnsServerSupervisor } from "../../../worker/network/dns/dns-server-supervisor.js";
import { HostNetwork } from "../../../worker/network/host-network.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { EngineInNamespace } from "../../network/engine-in-namespace.js";
import { namespacePath, Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { answersTo, lookup } from "../../network/servers-and-clients.js";
import {
  gatewayOf,
  HOSTS,
  macOf,
  nodeNetworksFor,
  serviceOf,
  type TestNetwork,
} from "../../network/two-hosts.js";
import { testLogger } from "../../setup/bug-watch.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";

const CLUSTER = "cluster" as ClusterId;
const [HOST1, HOST2] = HOSTS;
const NEVER = new AbortController().signal;
/** The wait for an answer that must not come. The kernel answers a handshake at once. */
const SILENCE_MS = 2_000;

const FRONT: TestNetwork = {
  name: "front",
  vni: 4097,
  kind: "overlay",
  net: "10.250.1",
  tasks: [
    { taskId: "t1" as TaskId, nodeId: HOST1.nodeId, address: "10.250.1.5" },
    { taskId: "t2" as TaskId, nodeId: HOST2.nodeId, address: "10.250.1.6" },
  ],
  services: [serviceOf("web", "10.250.1.2", ["10.250.1.5", "10.250.1.6"])],
};
const INGRESS: TestNetwork = {
  name: "ingress",
  vni: 4096,
  kind: "ingress",
  net: "10.250.0",
  tasks: [
    { taskId: "t1" as TaskId, nodeId: HOST1.nodeId, address: "10.250.0.5" },
    { taskId: "t2" as TaskId, nodeId: HOST2.nodeId, address: "10.250.0.6" },
  ],
};
const SECRET: TestNetwork = {
  name: "secret",
  vni: 4098,
  kind: "overlay",
  net: "10.250.2",
  tasks: [{ taskId: "t3" as TaskId, nodeId: HOST1.nodeId, address: "10.250.2.5" }],
  services: [serviceOf("vault", "10.250.2.2", ["10.250.2.5"])],
};
const NETWORKS = [INGRESS, FRONT, SECRET];
const PORTS = [
  {
    protocol: "tcp",
    publishedPort: 8080,
    targetPort: 80,
    spread: "cluster",
    backends: INGRESS.tasks.map(({ address, nodeId }) => ({ address, nodeId })),
  },
] as const;

interface TestHost {
  readonly nodeId: (typeof HOSTS)[number]["nodeId"];
  readonly name: string;
  readonly engine: DockerEngine;
  readonly docker: Docker;
  readonly network: HostNetwork;
}

describeWithLab("containers of two engines", () => {
  /** Cleanup functions, run in reverse order. */
  const cleanups: (() => Promise<void>)[] = [];
  const folder = mkdtempSync(join(tmpdir(), "skep-network-"));
  const hosts: TestHost[] = [];
  const pids = new Map<string, number>();
  let outside = "";

  beforeAll(async () => {
    const spaces = new Namespaces();
    cleanups.push(() => {
      spaces[Symbol.dispose]();
      return Promise.resolve();
    });
    const at = spaces.addSwitch();
    outside = spaces.addHost("outside", at, "192.0.2.9/24");
    for (const { nodeId, address } of HOSTS)
      hosts.push(await raiseHost(spaces, at, nodeId, address));
    for (const { taskId, nodeId } of [...FRONT.tasks, ...SECRET.tasks]) {
      const host = hosts.find((one) => one.nodeId === nodeId);
      if (host !== undefined) pids.set(taskId, await runTask(host, taskId));
      await eventuallyPasses(async () => {
        expect(fetched(spaceOf(taskId), "127.0.0.1")).toEqual([taskId]);
      });
    }
  });

  afterAll(async () => {
    for (const end of cleanups.reverse()) await end();
    rmSync(folder, { recursive: true, force: true });
  });

  async function raiseHost(
    spaces: Namespaces,
    at: string,
    nodeId: TestHost["nodeId"],
    address: string,
  ): Promise<TestHost> {
    const name = spaces.addHost(nodeId, at, `${address}/24`);
    // As on a fresh host: the engine enables forwarding and then sets the forward policy to DROP.
    runInside(name, ["sh", "-c", "echo 0 > /proc/sys/net/ipv4/ip_forward"]);
    const started = await EngineInNamespace.start(name, "172.31.0.1/24");
    cleanups.push(() => started[Symbol.asyncDispose]());
    const { socket } = started;
    const kernel = new Kernel({ path: PATH, namespace: namespacePath(name) });
    const own = join(folder, nodeId);
    const command = [
      "nsenter",
      `--net=${namespacePath(name)}`,
      "--",
      process.execPath,
      DNS_SERVER,
    ] as const;
    const common = { clock: systemClock, logger: testLogger };
    const dnsServer = new DnsServerSupervisor({ folder: join(own, "names"), command });
    const network = new HostNetwork({ nodeId, folder: own, kernel, dnsServer, ...common });
    const engine = new DockerEngine({
      identity: { clusterId: CLUSTER, nodeId, hostname: name },
      socketPath: socket,
      network: { kind: "available" },
      plane: network,
      ...common,
    });
    const stop = new AbortController();
    const running = network.run(stop.signal);
    cleanups.push(async () => {
      stop.abort();
      await running;
      await dnsServer.remove();
    });
    await network.update(nodeNetworksFor(nodeId, NETWORKS, PORTS));
    return { nodeId, name, engine, docker: new Docker({ socketPath: socket }), network };
  }

  async function runTask({ engine }: TestHost, taskId: TaskId): Promise<number> {
    const serve = `echo ${taskId} > /index.html; httpd -f -p 80 -h / & sleep 1000`;
    const template = {
      serviceId: "s" as ServiceId,
      revision: 1,
      serviceName: "web",
      serviceLabels: {},
      template: {
        ContainerSpec: {
          Image: "skep/busybox:1",
          Command: ["sh", "-c", serve],
          StopSignal: "SIGKILL",
        },
      },
    };
    const run = {
      ...{ taskId, serviceId: "s" as ServiceId, slot: 1, template, hostPorts: [] },
      networkIds: networkIdsOf(taskId),
    };
    await engine.prepare(run, NEVER);
    const observed = await engine.start(taskId, NEVER);
    return observed.kind === "running" ? observed.pid : 0;
  }

  function spaceOf(taskId: string): string {
    return `/proc/${pids.get(taskId)}/ns/net`;
  }

  test("have their assigned addresses, and resolve names of their networks", async () => {
    const [host] = hosts;
    const [summary] = (await host?.docker.listContainers()) ?? [];
    const shown = runInside(spaceOf("t1"), ["ip", "address"]);
    for (const { tasks } of [FRONT, INGRESS]) {
      expect(shown).toContain(`inet ${tasks[0]?.address}/24`);
      expect(shown).toContain(macOf(tasks[0]?.address ?? ""));
    }
    expect(shown).toContain("mtu 1450");
    expect(summary?.Image).toBe("skep/busybox:1");
    const gateway = gatewayOf(FRONT, HOST1.nodeId);
    // The DNS server starts in the background, and reads its state on its own.
    await eventuallyPasses(async () => {
      expect(await lookup(spaceOf("t1"), gateway, "web")).toEqual(["10.250.1.2"]);
      const ofSecret = gatewayOf(SECRET, HOST1.nodeId);
      expect(await lookup(spaceOf("t3"), ofSecret, "vault")).toEqual(["10.250.2.2"]);
    });
    expect(await lookup(spaceOf("t1"), gateway, "tasks.web")).toEqual(["10.250.1.5", "10.250.1.6"]);
    expect(await lookup(spaceOf("t1"), gateway, "vault")).not.toEqual(["10.250.2.2"]);
  });

  test("reach each other by address and by virtual address", () => {
    for (const from of ["t1", "t2"]) {
      for (const { taskId, address } of FRONT.tasks) {
        expect(fetched(spaceOf(from), address)).toEqual([taskId]);
      }
      expect(new Set(fetched(spaceOf(from), "10.250.1.2", 40))).toEqual(new Set(["t1", "t2"]));
    }
  });

  test("are reachable through the published port of every host, by loopback, and from tasks themselves", () => {
    for (const { name, nodeId } of hosts) {
      const address = HOSTS.find((host) => host.nodeId === nodeId)?.address ?? "";
      for (const [from, to] of [
        [outside, address],
        [name, address],
        [name, "127.0.0.1"],
        [spaceOf("t1"), address],
        [spaceOf("t2"), address],
        [spaceOf("t3"), address],
      ] as const) {
        const answered = fetched(from, `${to}:8080`, 4);
        expect(answered.sort(), `${from} to ${to}`).toEqual(["t1", "t1", "t2", "t2"]);
      }
    }
  });

  test("on different networks cannot reach each other", async () => {
    const ofWeb = [...FRONT.tasks, ...INGRESS.tasks].map(({ address }) => address);
    for (const { member, stranger, addresses } of [
      { member: "t1", stranger: "t3", addresses: [...ofWeb, "10.250.1.2"] },
      { member: "t3", stranger: "t2", addresses: ["10.250.2.5", "10.250.2.2"] },
    ]) {
      const tries = addresses.map(async (host) => {
        expect(fetched(spaceOf(member), host).join(), host).toMatch(/^t\d$/);
        const answers = await answersTo(spaceOf(stranger), { host, port: 80, limitMs: SILENCE_MS });
        expect(Object.keys(answers).join(), host).toMatch(/^(timeout|EHOSTUNREACH|ENETUNREACH)$/);
      });
      await Promise.all(tries);
    }
  });

  test("are removed together with their networks", async () => {
    const [host] = hosts;
    if (host === undefined) throw new Error("no host");
    const names = async (): Promise<string[]> => {
      const networks = await host.docker.listNetworks();
      return networks.map(({ Name }) => Name).filter((name) => name.startsWith("skep-"));
    };
    expect((await names()).sort()).toEqual([
      "skep-id-of-front",
      "skep-id-of-ingress",
      "skep-id-of-secret",
    ]);
    expect(runInside(host.name, ["ip", "-brief", "link"])).toContain("4098");
    await host.engine.remove("t3" as TaskId, NEVER);
    await host.network.update(nodeNetworksFor(host.nodeId, [INGRESS, FRONT], PORTS));
    await host.network.waitUntilApplied(NEVER);
    await host.engine.list(NEVER);
    expect((await names()).sort()).toEqual(["skep-id-of-front", "skep-id-of-ingress"]);
    expect(runInside(host.name, ["ip", "-brief", "link"])).not.toContain("4098");
    await eventuallyPasses(async () => {
      expect(fetched(spaceOf("t1"), "10.250.1.6")).toEqual(["t2"]);
    });
  });
});

/** The answers to `count` requests, each on a new connection. */
function fetched(from: string, address: string, count = 1): string[] {
  const curl = ["curl", "-sS", "-H", "Connection: close", "-m", String(patienceMs(20_000) / 1000)];
  const urls = Array<string>(count).fill(`http://${address}/`);
  return runInside(from, [...curl, ...urls])
    .trim()
    .split("\n");
}

function networkIdsOf(taskId: TaskId): readonly NetworkId[] {
  const on = NETWORKS.filter(({ tasks }) => tasks.some((task) => task.taskId === taskId));
  return on.map(({ name }) => `id-of-${name}` as NetworkId);
}
