/**
 * Runs in a virtual machine whose kernel has IPsec: two hosts with an encrypted and another network,
 * configured by the same code as on real hosts.
 */
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { NetworkKey } from "../../shared/model/network-key.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import { IngressReconciler } from "../../worker/network/ingress/ingress-reconciler.js";
import type { Kernel } from "../../worker/network/kernel/kernel.js";
import { OverlayReconciler } from "../../worker/network/overlay/overlay-reconciler.js";
import { probeNetwork } from "../../worker/network/probe/capability.js";
import { Namespaces, PATH, resultInside, runInside } from "../network/namespaces.js";
import { countPackets, type PacketCounts } from "../network/packet-counters.js";
import { createHosts, nameOf } from "../network/test-hosts.js";
import { HOSTS, nodeNetworksFor, type TestNetwork } from "../network/two-hosts.js";
import { printResult } from "./result.js";

const ENCRYPTED = networkOf("encrypted", 4097, "10.250.1");
const PLAIN = networkOf("plain", 4098, "10.250.2");
const NETWORKS = [{ ...ENCRYPTED, encryption: "esp" as const }, PLAIN];

/** As fast as the answers arrive. */
const FLOOD = ["-f", "-q", "-c", "100"];
const FEW = ["-q", "-c", "3", "-i", "0.2", "-W", "1"];
const ROTATIONS = 3;

export interface Pings {
  readonly sent: number;
  readonly received: number;
}

export interface EncryptedOverlayResult {
  readonly capability: unknown;
  /** Pings while the keys changed on both hosts. */
  readonly rotations: readonly Pings[];
  readonly plain: Pings;
  /** Of the rotations and of the other network. */
  readonly packets: PacketCounts;
  /** Packets as large as the network permits. */
  readonly largest: {
    readonly mtu: number | undefined;
    readonly pings: Pings;
    readonly packets: PacketCounts;
  };
  /** The sender has lost its IPsec policies. */
  readonly withoutPolicy: { readonly pings: Pings; readonly packets: PacketCounts };
  /** The sender does not encrypt, and nothing there prevents it. */
  readonly inTheClear: { readonly pings: Pings; readonly packets: PacketCounts };
  readonly repaired: Pings;
  /** IPsec configuration of others, and what is left of ours, after the networks are removed. */
  readonly left: { readonly associations: number; readonly policies: number };
}

class Host {
  readonly name: string;
  readonly overlay: OverlayReconciler;
  readonly #nodeId: NodeId;
  readonly #ingress: IngressReconciler;

  constructor({ kernel, name, nodeId }: { kernel: Kernel; name: string; nodeId: NodeId }) {
    this.name = name;
    this.#nodeId = nodeId;
    this.overlay = new OverlayReconciler(kernel);
    this.#ingress = new IngressReconciler(kernel, nodeId);
  }

  async apply(newestKey: number): Promise<void> {
    const node = this.#networks(newestKey);
    await this.overlay.apply(node);
    await this.#ingress.apply(node);
  }

  async repair(newestKey: number): Promise<void> {
    const node = this.#networks(newestKey);
    await this.overlay.repair(node);
    await this.#ingress.repair(node);
  }

  #networks(newestKey: number): NodeNetworks {
    return { ...nodeNetworksFor(this.#nodeId, NETWORKS), keys: keysUpTo(newestKey) };
  }
}

async function main(): Promise<EncryptedOverlayResult> {
  const capability = await probeNetwork(PATH);
  using spaces = new Namespaces();
  const world = await createHosts(spaces, NETWORKS);
  const hosts = world.hosts.map((host) => new Host(host));
  const [sender] = hosts as [Host];
  let newestKey = 2;
  for (const host of hosts) await host.apply(newestKey);
  const wire = { namespace: spaces.switchName, devices: HOSTS.map(({ nodeId }) => nodeId) };
  const counting = <T>(act: () => Promise<T>): ReturnType<typeof countPackets<T>> =>
    countPackets(wire, [ENCRYPTED.vni, PLAIN.vni], act);
  const ping = (network: TestNetwork, options: readonly string[]): Promise<Pings> =>
    pingFrom(nameOf(world, `${network.name}1`), [...options, `${network.net}.6`]);

  const { result, packets } = await counting(async () => {
    const rotations: Pings[] = [];
    for (let count = 0; count < ROTATIONS; count++) {
      newestKey += 1;
      const rotation = rotate(hosts, newestKey);
      const total = { sent: 0, received: 0 };
      do {
        const { sent, received } = await ping(ENCRYPTED, FLOOD);
        total.sent += sent;
        total.received += received;
      } while (!rotation.isComplete);
      rotations.push(total);
    }
    return { rotations, plain: await ping(PLAIN, FEW) };
  });

  const mtu = sender.overlay.mtuOf(ENCRYPTED);
  const headers = 28; // IPv4 and ICMP
  const largest = await counting(() =>
    ping(ENCRYPTED, [...FEW, "-M", "do", "-s", String((mtu ?? 0) - headers)]),
  );
  runInside(sender.name, ["ip", "xfrm", "policy", "flush"]);
  const withoutPolicy = await counting(() => ping(ENCRYPTED, FEW));
  runInside(sender.name, ["nft", "flush", "chain", "ip", "skep", "encrypted"]);
  const inTheClear = await counting(() => ping(ENCRYPTED, FEW));
  await sender.repair(newestKey);
  const repaired = await ping(ENCRYPTED, FEW);

  addForeignConfiguration(sender.name);
  await sender.overlay.remove();
  const count = (what: string): number =>
    runInside(sender.name, ["ip", "xfrm", what, "list"]).match(/^src /gm)?.length ?? 0;
  const left = { associations: count("state"), policies: count("policy") };
  return {
    capability,
    ...result,
    packets,
    largest: { mtu, pings: largest.result, packets: largest.packets },
    withoutPolicy: { pings: withoutPolicy.result, packets: withoutPolicy.packets },
    inTheClear: { pings: inTheClear.result, packets: inTheClear.packets },
    repaired,
    left,
  };
}

function rotate(hosts: readonly Host[], newestKey: number): { readonly isComplete: boolean } {
  const rotation = { isComplete: false };
  void (async () => {
    for (const host of hosts) await host.apply(newestKey);
    rotation.isComplete = true;
  })();
  return rotation;
}

function networkOf(name: string, vni: number, net: string): TestNetwork {
  const tasks = HOSTS.map(({ nodeId }, at) => ({
    taskId: `${name}${at + 1}` as TaskId,
    nodeId,
    address: `${net}.${at + 5}`,
  }));
  return { name, vni, kind: "overlay", net, tasks };
}

function keysUpTo(newest: number): readonly NetworkKey[] {
  return [newest - 2, newest - 1, newest]
    .filter((number) => number > 0)
    .map((number) => {
      return { number, createdAtMs: 0, secret: Buffer.alloc(32, number).toString("base64") };
    });
}

async function pingFrom(name: string, args: readonly string[]): Promise<Pings> {
  const { stdout } = await resultInside(name, ["ping", ...args]);
  const [, sent, received] = /(\d+) packets transmitted, (\d+) received/.exec(stdout) ?? [];
  return { sent: Number(sent), received: Number(received) };
}

/** A tunnel as another program would configure it. */
function addForeignConfiguration(host: string): void {
  const ends = "src 192.0.2.1 dst 192.0.2.9";
  const key = `0x${"11".repeat(20)}`;
  const batch = `
    xfrm state add ${ends} proto esp spi 0x1000 reqid 7 mode tunnel aead "rfc4106(gcm(aes))" ${key} 128
    xfrm policy add src 10.1.0.0/16 dst 10.2.0.0/16 dir out tmpl ${ends} proto esp reqid 7 mode tunnel
  `;
  runInside(host, ["ip", "-batch", "-"], batch.replace(/^\s+/gm, ""));
}

printResult(await main());
