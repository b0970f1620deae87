import { beforeEach, describe, expect, test } from "vitest";

import type { RequestedNetwork } from "../../../shared/model/attachment.js";
import type { NetworkId, NodeId, TaskId } from "../../../shared/model/ids.js";
import { ENCRYPTION_PLUGIN } from "../../../shared/model/node.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { sampleNetwork } from "../../../test/store/samples.js";
import { Allocator } from "../../allocation/allocator.js";
import { RecentlyReleased } from "../../allocation/core/recently-released.js";
import { runLoops } from "../../leader/loops/control-loop.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { Store } from "../../store/store.js";
import { AttachmentService } from "./attachment-service.js";

const N1 = "host1" as NodeId;
const A1 = "a1" as TaskId;
/** Addresses in a /29, without the gateway. */
const SMALL = [{ cidr: "10.9.0.0/29", gateway: "10.9.0.1" }];

let clock: ManualClock;
let store: Store;
let attacher: AttachmentService;
let allocator: AbortController;

beforeEach(async () => {
  clock = new ManualClock();
  ({ store } = createMemoryStore({ clock }));
  attacher = new AttachmentService({ store, clock, logger: silentLogger });
  const attachable = (name: string) => ({ Name: name, Driver: "overlay", Attachable: true });
  await store.update((tx) => {
    for (const id of [N1, "host2" as NodeId])
      tx.apply({ kind: "create-node", node: sampleNode({ id, networkPlugins: ["overlay"] }) });
    const app = sampleNetwork("app", { subnets: SMALL, spec: attachable("app") });
    tx.apply({ kind: "create-network", network: app });
    const subnets = [{ cidr: "10.9.1.0/24" }];
    const back = sampleNetwork("back", { vni: 4_097, subnets, spec: attachable("back") });
    tx.apply({ kind: "create-network", network: back });
  });
  allocator = new AbortController();
  const context = { store, clock, recentlyReleased: new RecentlyReleased(), logger: silentLogger };
  void runLoops([new Allocator(context)], context, allocator.signal);
  await clock.advance(1);
});

const on = (target: string, ...wanted: string[]): RequestedNetwork => ({
  target,
  aliases: [],
  wanted,
});

async function attach(id: string, networks: readonly RequestedNetwork[], nodeId = N1) {
  const pending = attacher.attach({ id: id as TaskId, containerName: id, networks }, nodeId);
  const answer = pending.then(
    ({ networks: given }) => given.map(({ name, addresses }) => `${name} ${addresses.join()}`),
    (error: unknown) => (error as Error).message,
  );
  await clock.advance(10);
  return await answer;
}

const addressesOf = (id: string) =>
  store.committed.attachment(id as TaskId)?.addresses?.flatMap(({ addresses }) => addresses);

describe("an attachment", () => {
  test("gets addresses, and its node gets its own address on the network", async () => {
    expect(await attach("a1", [on("app")])).toEqual(["app 10.9.0.2"]);
    expect(store.committed.node(N1)?.gateways?.[0]?.addresses).toEqual(["10.9.0.3"]);
  });

  test("that is requested again keeps its addresses", async () => {
    await attach("a1", [on("app")]);
    const { sequence } = store.committed;
    expect(await attach("a1", [on("app")])).toEqual(["app 10.9.0.2"]);
    expect(store.committed.sequence).toBe(sequence);
  });

  test("can be added to further networks, and keeps its address on the first", async () => {
    await attach("a1", [on("app")]);
    const both = await attach("a1", [on("back", "10.9.1.77")]);
    expect(both).toEqual(["app 10.9.0.2", "back 10.9.1.77"]);
  });

  test.each([
    ["a missing network", on("nosuch"), "network nosuch not found"],
    [
      "a foreign address",
      on("app", "10.7.0.5"),
      "does not belong to any of this network's subnets",
    ],
    ["the gateway", on("app", "10.9.0.1"), "Address already in use"],
    ["its host's address", on("back", "10.9.1.300"), "does not belong"],
  ])("with %s is rejected and not stored", async (_what, request, expected) => {
    expect(await attach("a1", [request])).toContain(expected);
    expect(store.committed.attachments()).toEqual([]);
  });

  test("keeps its addresses if a further network fails", async () => {
    await attach("a1", [on("back")]);
    expect(await attach("a1", [on("app", "10.9.0.1")])).toContain("already in use");
    expect(addressesOf("a1")).toEqual(["10.9.1.1"]);
    expect(store.committed.attachment(A1)?.networks).toHaveLength(1);
  });

  test("fails with the name of a full subnet, whose released addresses become free after a minute", async () => {
    const taken = [];
    for (const id of ["a1", "a2", "a3", "a4"]) taken.push(await attach(id, [on("app")]));
    expect(taken).toEqual(["2", "4", "5", "6"].map((end) => [`app 10.9.0.${end}`]));
    expect(await attach("a5", [on("app")])).toContain("network app is full");
    await store.update((tx) => tx.apply({ kind: "remove-attachment", attachmentId: A1 }));
    await clock.advance(10);
    expect(await attach("a5", [on("app")])).toContain("network app is full");
    expect(await attach("a6", [on("app", "10.9.0.2")])).toEqual(["app 10.9.0.2"]);
    await store.update((tx) =>
      tx.apply({ kind: "remove-attachment", attachmentId: "a6" as TaskId }),
    );
    await clock.advance(61_000);
    expect(await attach("a5", [on("app")])).toEqual(["app 10.9.0.2"]);
  });

  test("fails if the allocator does not respond in time", async () => {
    allocator.abort();
    await clock.advance(1);
    const pending = attach("a1", [on("app")]);
    await clock.advance(6_000);
    expect(await pending).toContain("no addresses were allocated");
    expect(store.committed.attachments()).toEqual([]);
  });

  test("on an encrypted network is refused where the kernel cannot encrypt", async () => {
    const spec = { Name: "vault", Attachable: true, Options: { encrypted: "" } };
    const vault = sampleNetwork("vault", { vni: 4_098, subnets: [{ cidr: "10.9.2.0/24" }], spec });
    const able = sampleNode({ id: "host3", networkPlugins: ["overlay", ENCRYPTION_PLUGIN] });
    await store.update((tx) => {
      tx.apply({ kind: "create-network", network: vault });
      tx.apply({ kind: "create-node", node: able });
    });
    expect(await attach("a1", [on("vault")])).toContain(
      "network vault is encrypted, and node host1 cannot encrypt networks",
    );
    expect(store.committed.attachments()).toEqual([]);
    expect(await attach("a1", [on("vault")], able.id)).toEqual(["vault 10.9.2.1"]);
  });

  test("can only be changed by its node", async () => {
    await attach("a1", [on("app")]);
    expect(await attach("a1", [on("back")], "host2" as NodeId)).toContain(
      "belongs to another node",
    );
    expect(store.committed.network("app".padEnd(25, "z") as NetworkId)).toBeDefined();
  });
});
