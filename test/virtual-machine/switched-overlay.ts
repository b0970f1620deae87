/**
 * Runs in a virtual machine whose kernel has IPsec: two hosts take a network in clear text through the
 * stages to encryption and back, one host after the other, while a client sends requests.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

import { type Stage, STAGES } from "../../shared/model/encryption-switch.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks, OverlayNetwork } from "../../shared/model/node-networks.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { EncryptionMonitor } from "../../worker/network/encryption/encryption-monitor.js";
import { kernelProbes } from "../../worker/network/encryption/esp-probes.js";
import { IngressReconciler } from "../../worker/network/ingress/ingress-reconciler.js";
import type { Kernel } from "../../worker/network/kernel/kernel.js";
import { OverlayReconciler } from "../../worker/network/overlay/overlay-reconciler.js";
import { probeNetwork } from "../../worker/network/probe/capability.js";
import { namespacePath, Namespaces, PATH, runInside } from "../network/namespaces.js";
import { countPackets } from "../network/packet-counters.js";
import { createHosts, nameOf } from "../network/test-hosts.js";
import { HOSTS, nodeNetworksFor, type TestNetwork } from "../network/two-hosts.js";
import { printResult } from "./result.js";

const SERVER = "10.250.1.6";
const NETWORK: TestNetwork = {
  name: "shop",
  vni: 4097,
  kind: "overlay",
  net: "10.250.1",
  tasks: [
    { taskId: "client" as TaskId, nodeId: HOSTS[0].nodeId, address: "10.250.1.5" },
    { taskId: "server" as TaskId, nodeId: HOSTS[1].nodeId, address: SERVER },
  ],
};
const KEYS = [1, 2].map((number) => {
  return { number, createdAtMs: 0, secret: Buffer.alloc(32, number).toString("base64") };
});
/** Each request and each answer fills many packets of the largest size. */
const REQUEST = Buffer.alloc(30_000, "row ");
const BLOCK_ESP = `table ip provider {
  chain input { type filter hook input priority 0; ip protocol 50 drop; }
}`;
const PARTS: Readonly<Record<Stage, Partial<OverlayNetwork>>> = {
  clear: {},
  accepted: { accepts: "both" },
  sent: { accepts: "both", encryption: "esp" },
  required: { encryption: "esp" },
};

export interface SwitchedOverlayResult {
  /** What each host reports as unheard while the second one drops ESP. */
  readonly unheardWhenBlocked: readonly (readonly string[])[];
  /** The requests of a lasting and of a new connection, after each host's change. */
  readonly requests: { readonly answered: number; readonly failed: number };
  /** The kinds of packets between the hosts. */
  readonly packets: Readonly<Record<"before" | "encrypted" | "after", readonly string[]>>;
  /** Whether the sender needed ICMP to learn the size of packets. */
  readonly learntMtu: { readonly lastingConnection: boolean; readonly newFromHost: boolean };
  readonly mtus: readonly (number | undefined)[];
}

class Host {
  readonly name: string;
  readonly overlay: OverlayReconciler;
  readonly monitor: EncryptionMonitor;
  readonly #nodeId: NodeId;
  readonly #ingress: IngressReconciler;

  constructor({ kernel, name, nodeId }: { kernel: Kernel; name: string; nodeId: NodeId }) {
    this.name = name;
    this.#nodeId = nodeId;
    this.overlay = new OverlayReconciler(kernel);
    this.#ingress = new IngressReconciler(kernel, nodeId, [], (one) => this.overlay.mtuOf(one));
    const onChanged = (): void => undefined;
    const options = {
      probes: kernelProbes(kernel),
      clock: systemClock,
      logger: silentLogger,
      onChanged,
    };
    this.monitor = new EncryptionMonitor(options);
  }

  async enter(stage: Stage): Promise<void> {
    const plain = nodeNetworksFor(this.#nodeId, [NETWORK]);
    const part = { ...PARTS[stage], createdWith: "off", switchStep: stage } as const;
    const networks = plain.networks.map((network) => ({ ...network, ...part }));
    const node: NodeNetworks = { ...plain, networks, keys: KEYS };
    await this.overlay.apply(node);
    await this.#ingress.apply(node);
    this.monitor.observe(node);
    this.monitor.reportSteps(node);
  }
}

/** A connection to the server, which returns what it gets. */
class Connection implements Disposable {
  readonly #client: ChildProcessWithoutNullStreams;
  readonly #answers: AsyncIterator<Buffer>;

  constructor(namespace: string) {
    this.#client = netcat(namespace, [SERVER, "80"]);
    this.#client.stdin.on("error", () => undefined); // the missing answer is the result
    this.#answers = this.#client.stdout[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** @returns whether the whole answer arrived */
  async request(): Promise<boolean> {
    this.#client.stdin.write(REQUEST);
    for (let bytes = 0; bytes < REQUEST.length;) {
      const next = await this.#answers.next();
      if (next.done === true) return false;
      bytes += next.value.length;
    }
    return true;
  }

  [Symbol.dispose](): void {
    this.#client.kill();
  }
}

async function main(): Promise<SwitchedOverlayResult> {
  await probeNetwork(PATH); // loads the modules, as the start of skepd does
  using spaces = new Namespaces();
  const world = await createHosts(spaces, [NETWORK]);
  const hosts = world.hosts.map((host) => new Host(host));
  const [first, second] = hosts as [Host, Host];
  const stop = new AbortController();
  for (const { monitor } of hosts) void monitor.run(stop.signal);
  const client = nameOf(world, "client");
  netcat(nameOf(world, "server"), ["-ll", "-p", "80", "-e", "/bin/cat"]);
  while (!(await requestOnce(client))) await sleep(100);

  using lasting = new Connection(client);
  const requests = { answered: 0, failed: 0 };
  const requestBoth = async (): Promise<void> => {
    for (const isAnswered of await Promise.all([lasting.request(), requestOnce(client)]))
      requests[isAnswered ? "answered" : "failed"] += 1;
  };
  const enter = async (stage: Stage): Promise<void> => {
    for (const host of hosts) {
      const change = { isComplete: false };
      void host.enter(stage).then(() => (change.isComplete = true));
      while (!change.isComplete) await requestBoth();
      await requestBoth();
    }
  };
  const wire = { namespace: spaces.switchName, devices: HOSTS.map(({ nodeId }) => nodeId) };
  const kindsOfPackets = async (from: string): Promise<string[]> =>
    Object.keys((await countPackets(wire, [NETWORK.vni], () => requestOnce(from))).packets);
  const unheard = (): string[][] => hosts.map(({ monitor }) => monitor.description.Unheard ?? []);

  const before = await kindsOfPackets(client);
  runInside(second.name, ["nft", "-f", "-"], BLOCK_ESP);
  await enter("accepted");
  while (first.monitor.description.Unheard !== undefined) await sleep(100);
  const unheardWhenBlocked = unheard();
  runInside(second.name, ["nft", "delete", "table", "ip", "provider"]);
  while (unheard().flat().length > 0) await sleep(100);
  await enter("sent");
  await enter("required");
  // A router connects from its host's own address.
  const encrypted = await kindsOfPackets(first.name);
  const learntMtu = { lastingConnection: hasPathMtu(client), newFromHost: hasPathMtu(first.name) };
  const mtus = hosts.map(({ overlay }) => overlay.mtuOf(NETWORK));
  for (const stage of STAGES.toReversed().slice(1)) await enter(stage);
  const after = await kindsOfPackets(client);
  stop.abort();
  return { unheardWhenBlocked, requests, packets: { before, encrypted, after }, learntMtu, mtus };
}

async function requestOnce(namespace: string): Promise<boolean> {
  using connection = new Connection(namespace);
  return await connection.request();
}

function netcat(namespace: string, args: readonly string[]): ChildProcessWithoutNullStreams {
  return spawn("nsenter", [`--net=${namespacePath(namespace)}`, "--", "/bin/nc", ...args]);
}

function hasPathMtu(namespace: string): boolean {
  return runInside(namespace, ["ip", "route", "get", SERVER]).includes(" mtu ");
}

printResult(await main());
// The server and the hosts' programs would keep this process alive.
process.exit(0);
