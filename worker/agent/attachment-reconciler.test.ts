import { beforeEach, describe, expect, test } from "vitest";

import { NotFoundError, PermissionDeniedError } from "../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { NetworkId, NodeId, TaskId } from "../../shared/model/ids.js";
import type { Endpoint, NodeNetworks } from "../../shared/model/node-networks.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import type {
  AttachedContainer,
  AttachedContainers,
} from "../engine/docker/attached-containers.js";
import { AttachmentReconciler } from "./attachment-reconciler.js";

const HERE = "n1" as NodeId;
const W1 = "w1" as NetworkId;
const A1 = "a1" as TaskId;
/** Longer than a reconciliation and its delay. */
const SOON_MS = 500;

const container = (changes: Partial<AttachedContainer> = {}): AttachedContainer => ({
  attachmentId: A1,
  containerId: "c1",
  name: "web",
  pid: 7,
  resolvers: ["10.0.0.2", "192.0.2.1"],
  networks: [{ networkId: W1, engineName: "skep-w1", addresses: ["10.0.0.5"], aliases: ["db"] }],
  ...changes,
});

/** The network state of this node with these attachments. */
function networksWith(ids: readonly TaskId[], state: Endpoint["state"] = "serving"): NodeNetworks {
  return {
    underlay: { address: "192.0.2.9", port: 4_789 },
    ports: [],
    networks: [
      {
        networkId: W1,
        name: "app",
        vni: 4_096,
        kind: "overlay",
        exit: "open",
        subnets: [{ cidr: "10.0.0.0/24", gateway: "10.0.0.2" }],
        gatewayMac: "02:42:0a:00:00:02",
        peers: [],
        services: [],
        endpoints: ids.map((taskId) => ({
          taskId,
          nodeId: HERE,
          mac: "02:42:0a:00:00:05",
          addresses: ["10.0.0.5"],
          names: [],
          state,
          kind: "attachment",
        })),
      },
    ],
  };
}

let clock: ManualClock;
let seen: readonly AttachedContainer[];
let networkState: NodeNetworks | undefined;
/** Calls to the managers and the engine, in order. */
let calls: string[];
/** Thrown by the managers instead of a response. */
let refusal: Error | undefined;
let isEngineAvailable: boolean;
/** The container's address in this host's network state. */
let currentAddress: string;
/** Awaited by the managers before they release an attachment. */
let detached: Promise<void>;
/** Number of times that unused engine networks were pruned. */
let prunes: number;
/** Number of reconciliations: each lists the containers once. */
let reconciliations: number;
let reconciler: AttachmentReconciler;
let stop: AbortController;
let running: Promise<void>;

const call = async (description: string): Promise<void> => {
  await Promise.resolve();
  if (refusal !== undefined) throw refusal;
  calls.push(description);
};

beforeEach(() => {
  clock = new ManualClock();
  seen = [];
  networkState = networksWith([]);
  calls = [];
  refusal = undefined;
  isEngineAvailable = true;
  prunes = 0;
  reconciliations = 0;
  currentAddress = "10.0.0.5";
  detached = Promise.resolve();
  stop = new AbortController();
  const containers = {
    networks: {
      plane: {
        prepare: (
          { taskId }: { taskId: TaskId },
          { resolvers }: { resolvers: readonly string[] },
        ) => {
          calls.push(`prepare ${taskId} asks ${resolvers.join()}`);
          return Promise.resolve({ attachments: [], resolvConf: "" });
        },
        waitUntilProgrammed: (id: TaskId, pid: number) =>
          Promise.resolve(void calls.push(`program ${id} ${pid}`)),
        taskEnded: (id: TaskId) => void calls.push(`ended ${id}`),
        removeTask: (id: TaskId) => Promise.resolve(void calls.push(`forget ${id}`)),
      },
      prepare: () =>
        Promise.resolve({ attachments: [{ networkId: W1, addresses: [currentAddress] }] }),
      prune: () => {
        prunes += 1;
        return Promise.resolve();
      },
    },
    labels: () => ({}),
    list: () => {
      reconciliations += 1;
      return isEngineAvailable
        ? Promise.resolve(seen)
        : Promise.reject(new EngineUnavailableError("away"));
    },
    async *changes(_sinceMs: number, signal: AbortSignal) {
      yield;
      await new Promise((_resolve, reject) =>
        signal.addEventListener("abort", () => reject(signal.reason as Error)),
      );
    },
    disconnect: (id: string, from: string) => {
      seen = [];
      return Promise.resolve(void calls.push(`disconnect ${id} ${from}`));
    },
  };
  reconciler = new AttachmentReconciler({
    nodeId: HERE,
    containers: containers as unknown as AttachedContainers,
    networkState: () => networkState,
    managers: {
      attach: async ({ id, networks }) => {
        await call(
          `attach ${id} ${networks.map((one) => `${one.target}=${one.wanted.join()}`).join()}`,
        );
        return { networks: [{ networkId: W1, name: "app", addresses: ["10.0.0.5"] }] };
      },
      observe: ({ id, state }) => call(`${id} is ${state}`),
      detach: async ({ id, networkIds }) => {
        await detached;
        await call(`detach ${id} ${networkIds.join()}`);
      },
    },
    clock,
    random: seededRandom("attachments"),
    logger: testLogger,
  });
  running = reconciler.run(stop.signal);
});

async function soon(): Promise<string[]> {
  reconciler.trigger();
  await clock.advance(SOON_MS);
  return calls.splice(0);
}

async function end(): Promise<void> {
  stop.abort();
  await clock.advance(1);
  await running;
}

describe("an attached container", () => {
  test("that runs is reported once, and its namespace is programmed with its own resolvers", async () => {
    await soon();
    [seen, networkState] = [[container()], networksWith([A1])];
    const first = await soon();
    expect(first).toEqual(["a1 is serving", "prepare a1 asks 192.0.2.1", "program a1 7"]);
    expect(await soon()).toEqual([]);
    seen = [container({ pid: 0 })];
    expect(await soon()).toEqual(["a1 is silent", "ended a1"]);
    await end();
  });

  test("that is gone is released, even without an event", async () => {
    networkState = networksWith([A1]);
    expect(await soon()).toEqual(["detach a1 ", "forget a1"]);
    await end();
  });

  test("is not released while it is being created", async () => {
    await soon();
    const names = { resolvers: [], search: [], options: [] };
    const request = { id: A1, containerName: "web", networks: [] };
    await reconciler.attach(request, names, stop.signal);
    networkState = networksWith([A1]);
    expect(await soon()).toEqual(["attach a1 "]);
    reconciler.creationEnded(A1);
    expect(await soon()).toEqual(["detach a1 ", "forget a1"]);
    await end();
  });

  test("that is created again gets its new address, not the previous one", async () => {
    currentAddress = "10.0.0.9";
    const request = { id: A1, containerName: "web", networks: [] };
    const names = { resolvers: [], search: [], options: [] };
    const attached = reconciler
      .attach(request, names, stop.signal)
      .then(() => calls.push("placed"));
    expect(await soon()).toEqual(["attach a1 "]);
    currentAddress = "10.0.0.5";
    await clock.advance(SOON_MS);
    await attached;
    expect(calls).toEqual(["placed"]);
    await end();
  });

  test("that is created during its release is attached after it", async () => {
    let open = (): void => undefined;
    detached = new Promise((resolve) => (open = resolve));
    networkState = networksWith([A1]);
    expect(await soon()).toEqual([]);
    const request = { id: A1, containerName: "web", networks: [] };
    const names = { resolvers: [], search: [], options: [] };
    const attached = reconciler.attach(request, names, stop.signal);
    expect(await soon()).toEqual([]);
    open();
    await clock.advance(SOON_MS);
    await attached;
    expect(calls).toEqual(["detach a1 ", "forget a1", "attach a1 "]);
    await end();
  });

  test("that is not registered is registered with its current address", async () => {
    seen = [container({ pid: 0 })];
    expect(await soon()).toContain("attach a1 w1=10.0.0.5");
    await end();
  });

  test("that runs but is registered as silent is reported again", async () => {
    [seen, networkState] = [[container()], networksWith([A1])];
    expect(await soon()).toContain("a1 is serving");
    expect(await soon()).toEqual([]);
    networkState = networksWith([A1], "silent");
    reconciler.networksChanged(networkState);
    expect(await soon()).toContain("a1 is serving");
    await end();
  });

  test("leaves no unused network in the engine", async () => {
    await soon();
    await soon();
    expect(prunes).toBe(1);
    networkState = { ...networksWith([]), networks: [] };
    reconciler.networksChanged(networkState);
    await soon();
    expect(prunes).toBe(2);
    await end();
  });

  test("that the managers reject is only disconnected from the network", async () => {
    refusal = new PermissionDeniedError("network app not manually attachable");
    seen = [container({ pid: 0 })];
    expect(await soon()).toEqual(["disconnect c1 skep-w1"]);
    await end();
  });

  test.each([
    ["engine", false, undefined],
    ["manager", true, new EngineUnavailableError("nobody leads")],
  ])("is reconciled once the %s is available again", async (_who, isAvailable, error) => {
    [isEngineAvailable, refusal] = [isAvailable, error];
    [seen, networkState] = [[container()], networksWith([A1])];
    expect(await soon()).toEqual([]);
    [isEngineAvailable, refusal] = [true, undefined];
    await clock.advance(10_000);
    expect(calls).toContain("a1 is serving");
    await end();
  });

  test("is not attached if the managers reject it", async () => {
    refusal = new NotFoundError("network", "nosuch");
    const names = { resolvers: [], search: [], options: [] };
    const request = { id: A1, containerName: "web", networks: [] };
    await expect(reconciler.attach(request, names, stop.signal)).rejects.toThrow(
      "nosuch not found",
    );
    await end();
  });
});

test("updates that only concern tasks trigger no reconciliation", async () => {
  await soon();
  reconciliations = 0;
  const node = networksWith([A1]);
  reconciler.networksChanged(node);
  await clock.advance(SOON_MS);
  reconciler.networksChanged({ ...node, ports: [] });
  await clock.advance(SOON_MS);
  expect(reconciliations).toBe(1);
  reconciler.networksChanged(networksWith([]));
  await clock.advance(SOON_MS);
  expect(reconciliations).toBe(2);
  await end();
});
