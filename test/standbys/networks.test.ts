/** A standby sets up the networks of its services before it has to start them. */
import { expect, onTestFinished, test } from "vitest";

import { Allocator } from "../../manager/allocation/allocator.js";
import { RecentlyReleased } from "../../manager/allocation/core/recently-released.js";
import { Prefetcher } from "../../manager/dispatcher/prefetcher.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { N2, type OperationWorld } from "../backups/operation-world.js";
import { sampleRevision } from "../samples/objects.js";
import { sampleNetwork } from "../store/samples.js";
import { StandbyWorld } from "./standby-world.js";

const NETWORK = sampleNetwork("back", { subnets: [{ cidr: "10.9.0.0/24", gateway: "10.9.0.1" }] });
const DB = "db" as ServiceId;

/** `db` has its volume on n1, and n2 is its standby. It then joins the network. */
async function start() {
  const site = await StandbyWorld.start({ services: { db: { a: {} } } });
  const { world } = site;
  await supportOverlays(world);
  runAllocator(world);
  const asked: string[] = [];
  const sessions = new Map(
    world.view.nodes().map(({ id }) => [
      id,
      {
        prefetch: () => undefined,
        prefetchNetwork: (networkId: string) => void asked.push(`${id} ${networkId}`),
      },
    ]),
  );
  const prefetcher = new Prefetcher({ clock: world.clock, store: world.store, sessions });
  world.store.watch(({ events }) => prefetcher.observe(events));
  prefetcher.start();
  await world.apply({ kind: "create-network", network: NETWORK });
  await setNetworks(world, [{ Target: NETWORK.id }]);
  return { site, world, prefetcher, takeAsked: () => asked.splice(0) };
}

async function supportOverlays(world: OperationWorld): Promise<void> {
  const Engine = { Plugins: [{ Type: "Network", Name: "overlay" }] };
  for (const { description, id, status } of world.view.nodes())
    await world.apply({
      kind: "observe-node",
      nodeId: id,
      status,
      description: { ...description, Engine },
    });
}

function runAllocator({ clock, store }: OperationWorld): void {
  const term = new AbortController();
  onTestFinished(() => term.abort());
  const context = { store, clock, recentlyReleased: new RecentlyReleased(), logger: silentLogger };
  void runLoops([new Allocator(context)], context, term.signal);
}

async function setNetworks(world: OperationWorld, Networks: { Target: string }[]): Promise<void> {
  const { frame, revision: former } = world.view.service(DB)!;
  const revision = former + 1;
  const template = { ...world.view.revision(DB, former)!.template, Networks };
  const newRevision = sampleRevision({ serviceId: DB, number: revision, template });
  await world.apply({ kind: "update-service", serviceId: DB, frame, revision, newRevision });
  await world.pass(10);
}

function nodesOnNetwork({ view }: OperationWorld): string[] {
  return view
    .nodes()
    .filter(({ gateways = [] }) => gateways.length > 0)
    .map(({ id }) => id);
}

test("the standby joins a network of its service, and leaves it with the service", async () => {
  const { world } = await start();
  expect(nodesOnNetwork(world)).toEqual(["n1", "n2"]);

  await setNetworks(world, []);
  expect(nodesOnNetwork(world)).not.toContain("n2");
});

test("the standby is asked once in each session, and so is its successor", async () => {
  const { prefetcher, site, takeAsked, world } = await start();
  expect(takeAsked()).toEqual([`n2 ${NETWORK.id}`]);

  for (const id of ["n1", "n2", "n3"]) prefetcher.sessionStarted(id as NodeId);
  expect(takeAsked()).toEqual([`n2 ${NETWORK.id}`]);

  await site.lose("n2");
  await world.pass(10);
  expect(takeAsked()).toEqual([`n3 ${NETWORK.id}`]);
  expect(nodesOnNetwork(world)).toEqual(["n1", "n3"]);
});

test.each([
  ["takeover", (site: StandbyWorld) => site.lose("n1")],
  ["switchover", (site: StandbyWorld) => site.world.begin("move", { nodeId: N2 })],
])("the standby stays on the network throughout a %s", async (_, begin) => {
  const { site, world } = await start();
  const counts = new Set<number>();
  world.store.watch(() => void counts.add(world.view.node(N2)!.gateways?.length ?? 0));

  await begin(site);
  await world.pass(20);
  expect(world.running).toEqual(["db on n2"]);
  expect([...counts]).toEqual([1]);
});
