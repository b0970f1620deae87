/** The cost of encryption: the same two hosts with an encrypted network, and with one in clear text. */
import { randomBytes } from "node:crypto";

import type { TaskId } from "../../shared/model/ids.js";
import { Namespaces } from "../../test/network/namespaces.js";
import { FastServer } from "../../test/network/servers-and-clients.js";
import { createHosts, nameOf } from "../../test/network/test-hosts.js";
import { HOSTS, nodeNetworksFor, type TestNetwork } from "../../test/network/two-hosts.js";
import { IngressReconciler } from "../../worker/network/ingress/ingress-reconciler.js";
import { OverlayReconciler } from "../../worker/network/overlay/overlay-reconciler.js";
import { type Figure, median } from "../report.js";
import { requestsPerS, ROUNDS, stream } from "./paths.js";

const CLEAR = networkOf("clear", 4_097, "10.250.1");
const ENCRYPTED: TestNetwork = { ...networkOf("esp", 4_098, "10.250.2"), encryption: "esp" };
const NETWORKS = [CLEAR, ENCRYPTED];

export async function measureEncryption(): Promise<Figure[]> {
  using spaces = new Namespaces();
  const world = await createHosts(spaces, NETWORKS);
  const keys = [1, 2].map((number) => {
    return { number, createdAtMs: 0, secret: randomBytes(32).toString("base64") };
  });
  for (const { kernel, nodeId } of world.hosts) {
    const node = { ...nodeNetworksFor(nodeId, NETWORKS), keys };
    for (const reconciler of [
      new OverlayReconciler(kernel),
      new IngressReconciler(kernel, nodeId),
    ]) {
      await reconciler.apply(node);
      reconciler.closeIdle();
    }
  }
  await using _clear = await FastServer.start(nameOf(world, "clear2"), 80);
  await using _encrypted = await FastServer.start(nameOf(world, "esp2"), 80);
  const measure = async ({
    name,
    net,
  }: TestNetwork): Promise<{ requests: number; bits: number }> => {
    const client = nameOf(world, `${name}1`);
    const requests = await requestsPerS(client, `${net}.6`, 80);
    return { requests, bits: await stream(client, nameOf(world, `${name}2`), `${net}.6`) };
  };
  const rounds = [];
  for (let round = 0; round < ROUNDS; round++)
    rounds.push({ clear: await measure(CLEAR), encrypted: await measure(ENCRYPTED) });
  const gbitS = median(rounds.map(({ encrypted }) => encrypted.bits)) / 1e9;
  return [
    {
      name: "encrypted_requests_ratio",
      value: median(rounds.map(({ clear, encrypted }) => encrypted.requests / clear.requests)),
      unit: "x",
      note: "against a network in clear text",
    },
    {
      name: "encrypted_stream_ratio",
      value: median(rounds.map(({ clear, encrypted }) => encrypted.bits / clear.bits)),
      unit: "x",
      note: `encrypted: ${gbitS.toFixed(1)} Gbit/s`,
    },
  ];
}

function networkOf(name: string, vni: number, net: string): TestNetwork {
  const tasks = HOSTS.map(({ nodeId }, at) => ({
    taskId: `${name}${at + 1}` as TaskId,
    nodeId,
    address: `${net}.${at + 5}`,
  }));
  return { name, vni, kind: "overlay", net, tasks };
}
