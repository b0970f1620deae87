import { expect, test, vi } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import { ROUTE_LABEL } from "../../shared/model/route.js";
import { ROUTER_MARK, ROUTER_SERVICE } from "../../shared/model/router.js";
import type { Task } from "../../shared/model/task.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { BusyClock } from "../../test/busy-clock.js";
import {
  sampleNode,
  sampleService,
  sampleTask,
  type ServiceSketch,
} from "../../test/samples/objects.js";
import { sampleNetwork } from "../../test/store/samples.js";
import { runLoops } from "../leader/loops/control-loop.js";
import { createMemoryStore } from "../store/memory-store.js";
import type { Store } from "../store/store.js";
import type { StoreAccess } from "../store/store-access.js";
import { Allocator } from "./allocator.js";
import { RecentlyReleased } from "./core/recently-released.js";

const NODES = ["host1", "host2", "host3"] as NodeId[];
/** Addresses in a /24, without the network, broadcast and gateway addresses. */
const ADDRESSES = 253;
const ROOM = ADDRESSES - 1 - NODES.length;

/** A /24 network, and a service with more tasks than the network has addresses. */
async function raise(store: Store, surplus: number): Promise<void> {
  const network = sampleNetwork("front", {
    subnets: [{ cidr: "10.9.0.0/24", gateway: "10.9.0.1" }],
  });
  const template = { Networks: [{ Target: network.id as string }] };
  const { service, revision } = sampleService({ id: "web", name: "web", template });
  await store.update((tx) => {
    tx.apply({ kind: "create-network", network });
    for (const id of NODES)
      tx.apply({ kind: "create-node", node: sampleNode({ id, networkPlugins: ["overlay"] }) });
    tx.apply({ kind: "create-service", service, revision });
    for (let slot = 1; slot <= ROOM + surplus; slot++)
      tx.apply({ kind: "create-task", task: sampleTask({ service: "web", slot, state: "new" }) });
  });
}

/** Assigns tasks to nodes round-robin, in place of the scheduler. */
async function placePending(store: Store): Promise<void> {
  await store.update((tx) => {
    for (const { id: taskId, slot } of tx.view.tasksInState("pending")) {
      const nodeId = NODES[slot % NODES.length]!;
      tx.apply({ kind: "assign-task", taskId, nodeId, message: "" });
    }
  });
}

function addressOf({ addresses = [] }: Task): string | undefined {
  return addresses[0]?.addresses[0];
}

function runAllocator(store: StoreAccess, clock: ManualClock, term: AbortSignal): Promise<void> {
  const context = { store, clock, recentlyReleased: new RecentlyReleased(), logger: silentLogger };
  return runLoops([new Allocator(context)], context, term);
}

test("a full /24 is reported, and a released address is reused", async () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const stop = new AbortController();
  const running = runAllocator(store, clock, stop.signal);
  await raise(store, 2);
  await clock.advance(1);
  await placePending(store);
  await clock.advance(1);

  const gateways = store.committed.nodes().flatMap((node) => node.gateways?.[0]?.addresses ?? []);
  expect(gateways).toHaveLength(NODES.length);
  const allocated = store.committed.tasks().flatMap((task) => addressOf(task) ?? []);
  expect(allocated).toHaveLength(ROOM);
  const vip = store.committed.services()[0]?.endpoint?.vips[0]?.addresses ?? [];
  expect(new Set([...allocated, ...gateways, ...vip]).size).toBe(ADDRESSES);
  const waiting = store.committed.tasksInState("new");
  expect(waiting.map(({ status }) => status.error)).toEqual(
    Array.from(
      { length: 2 },
      () =>
        "network front is full: the 253 addresses of 10.9.0.0/24 are in use; add a subnet to it (skep network update --subnet-add CIDR front) or run fewer tasks on it",
    ),
  );

  const [ended] = store.committed.tasksInState("assigned");
  const status = { state: "failed", atMs: 0, message: "" } as const;
  await store.update((tx) => {
    tx.apply({ kind: "observe-task", taskId: ended!.id, status });
  });
  await clock.advance(59_000);
  expect(store.committed.tasksInState("new")).toHaveLength(2);
  expect(store.committed.tasksInState("new")[0]?.status.error).toContain(
    "(1 of them were released within the last minute)",
  );
  await clock.advance(10_000);
  expect(store.committed.tasksInState("new")).toHaveLength(1);
  expect(store.committed.tasksInState("pending").map(addressOf)).toEqual([addressOf(ended!)]);
  stop.abort();
  await running;
});

test("the node of a global service's task serves the networks of that task", async () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const stop = new AbortController();
  const running = runAllocator(store, clock, stop.signal);
  await raise(store, -ROOM);
  const made = sampleTask({ service: "web", slot: 0, node: "host2", state: "new" });
  await store.update((tx) => {
    tx.apply({ kind: "create-task", task: made });
  });
  await clock.advance(1);
  const serving = store.committed.nodes().filter(({ gateways = [] }) => gateways.length > 0);
  expect(serving.map(({ id }) => id)).toEqual(["host2"]);
  stop.abort();
  await running;
});

test.each(["before", "after"])(
  "a router that was placed %s an election joins the network of a new route",
  async (when) => {
    const clock = new ManualClock();
    const { store } = createMemoryStore({ clock });
    const create = (sketch: ServiceSketch, Labels: Record<string, string>): Promise<unknown> => {
      const { revision, service } = sampleService(sketch);
      const frame = { ...service.frame, Labels };
      return store.update((tx) =>
        tx.apply({ kind: "create-service", service: { ...service, frame }, revision }),
      );
    };
    const placeRouter = async (): Promise<void> => {
      await create(
        { id: "router", name: ROUTER_SERVICE, mode: { Global: {} } },
        { [ROUTER_MARK]: "" },
      );
      const task = sampleTask({ service: "router", slot: 0, node: "host2", state: "running" });
      await store.update((tx) => tx.apply({ kind: "create-task", task }));
    };
    await raise(store, -ROOM);
    if (when === "before") await placeRouter();
    const stop = new AbortController();
    const running = runAllocator(store, clock, stop.signal);
    await clock.advance(1);
    if (when === "after") await placeRouter();
    await clock.advance(1);

    const template = { Networks: [{ Target: store.committed.networks()[0]!.id }] };
    await create({ id: "shop", name: "shop", template }, { [ROUTE_LABEL]: "shop.test:80" });
    await clock.advance(1);

    const serving = store.committed.nodes().filter(({ gateways = [] }) => gateways.length > 0);
    expect(serving.map(({ id }) => id)).toEqual(["host2"]);
    stop.abort();
    await running;
  },
);

test("a new leader lets other work through while it reads the addresses, and misses no change meanwhile", async () => {
  const clock = new BusyClock();
  const { store } = createMemoryStore({ clock });
  const lead = async (meanwhile: () => void): Promise<void> => {
    const stop = new AbortController();
    clock.after(0, meanwhile);
    const running = runAllocator(store, clock, stop.signal);
    await clock.advance(30_000);
    stop.abort();
    await running;
  };
  const addTask = (slot: number): Promise<unknown> => {
    const task = sampleTask({ service: "web", slot, state: "new" });
    return store.update((tx) => tx.apply({ kind: "create-task", task }));
  };
  await raise(store, -10);
  await lead(() => undefined);
  await addTask(ROOM - 1);

  let unallocated = 0;
  await lead(() => {
    unallocated = store.committed.tasksInState("new").length;
    void addTask(ROOM);
  });

  expect(unallocated).toBe(1);
  const addresses = store.committed.tasks().flatMap((task) => addressOf(task) ?? []);
  expect(new Set(addresses).size).toBe(ROOM - 8);
});

test("the addresses of a failed command are not used again, because it may have been committed", async () => {
  const clock = new BusyClock();
  const { store } = createMemoryStore({ clock });
  await raise(store, 20 - ROOM);
  const update = store.update.bind(store);
  const attempted: (string | undefined)[] = [];
  vi.spyOn(store, "update").mockImplementationOnce((write) =>
    update((tx) => {
      write(tx);
      attempted.push(...tx.view.tasks().map(addressOf));
      throw new Error("the answer was lost");
    }),
  );
  const stop = new AbortController();
  const running = runAllocator(store, clock, stop.signal);

  await clock.advance(30_000);

  const all = [...attempted, ...store.committed.tasks().map(addressOf)];
  expect(new Set(all.filter(Boolean)).size).toBe(40);
  stop.abort();
  await running;
});
