import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, test } from "vitest";

import { EngineResponseError } from "../../../shared/engine/engine-client.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import type { EngineIdentity } from "../engine.js";
import { networkLabels } from "./container-labels.js";
import { OverlayNetworks, type OverlayNetworksOptions } from "./overlay-networks.js";

const identity = { clusterId: "cluster", nodeId: "node", hostname: "host" } as EngineIdentity;
const OLD = { Id: "old", Labels: networkLabels({ networkId: "old", name: "old" }, identity) };
const NEW = {
  networkId: "new",
  name: "new",
  bridges: ["skep1"],
  subnets: [{ cidr: "10.0.0.0/24", gateway: "10.0.0.1" }],
};

/** An engine that stops listing a network before it releases the subnet. */
class SlowEngine {
  #old = "listed";

  negotiate() {
    return Promise.resolve({ major: 1, minor: 41 });
  }

  async request({ method }: { method: string }) {
    if (method === "GET") return this.#old === "listed" ? [OLD] : [];
    if (method === "DELETE") {
      this.#old = "hidden";
      await nextTurn();
      this.#old = "gone";
    }
    if (this.#old !== "gone") throw new EngineResponseError("Pool overlaps with other one", 403);
    return {};
  }
}

const { signal } = new AbortController();
const task = { taskId: "task" as TaskId, networkIds: ["new"] };

function createNetworks() {
  const plane = {
    networkIds: () => new Set(["new"]),
    prepare: () => Promise.resolve({ attachments: [NEW], resolvConf: "" }),
    reportEngineFirewall: () => undefined,
  };
  const options = { client: new SlowEngine(), identity, plane, logger: silentLogger };
  return new OverlayNetworks(options as unknown as OverlayNetworksOptions);
}

test("an engine is known to have no networks from an empty list until a task needs one", async () => {
  const networks = createNetworks();
  expect(networks.isEmpty).toBe(false);
  await networks.prune(signal);
  expect(networks.isEmpty).toBe(false);
  await networks.prune(signal);
  expect(networks.isEmpty).toBe(true);
  await networks.prepare(task, { resolvers: [], search: [], options: [] }, signal);
  expect(networks.isEmpty).toBe(false);
});

test("a network gets the subnet of one that is being removed", async () => {
  const networks = createNetworks();
  const [, prepared] = await Promise.all([
    networks.prune(signal),
    networks.prepare(task, { resolvers: [], search: [], options: [] }, signal),
  ]);
  expect(prepared.attachments).toMatchObject([{ engineName: "skep-new" }]);
});

/** An engine without networks, on a host that has a part in those of `wanted`. */
function emptyEngine(wanted: Set<string>) {
  const calls: string[] = [];
  let networks: object[] = [];
  const client = {
    negotiate: () => Promise.resolve({ major: 1, minor: 41 }),
    request({ body, method }: { body: object; method: string }) {
      if (method === "GET") return Promise.resolve(networks);
      calls.push(method);
      networks = method === "POST" ? [{ ...body, Id: "new" }] : [];
      return Promise.resolve({});
    },
  };
  const declaration = { ...NEW, mtu: 1450, exit: "open" };
  const plane = {
    networkIds: () => wanted,
    declarationOf: (id: string) =>
      id === "new" ? Promise.resolve(declaration) : Promise.reject(new Error("not set up")),
    prepare: () => Promise.resolve({ attachments: [declaration], resolvConf: "" }),
    reportEngineFirewall: () => undefined,
  };
  const logged: string[] = [];
  const logger = { ...silentLogger, info: (_: object, message: string) => logged.push(message) };
  const options = { client, identity, plane, logger };
  return {
    calls,
    logged,
    networks: new OverlayNetworks(options as unknown as OverlayNetworksOptions),
  };
}

test("a task uses the network that was created in advance", async () => {
  const { calls, networks } = emptyEngine(new Set(["new"]));
  await networks.prefetch("new", signal);
  expect(calls).toEqual(["POST"]);
  await networks.prepare(task, { resolvers: [], search: [], options: [] }, signal);
  expect(calls).toEqual(["POST"]);
});

test("a network is removed again if the node has left it during its creation in advance", async () => {
  const { calls, networks } = emptyEngine(new Set());
  await networks.prefetch("new", signal);
  expect(calls).toEqual(["POST", "DELETE"]);
});

test("a network that is not set up on the host is left to its first task", async () => {
  const { calls, logged, networks } = emptyEngine(new Set(["other"]));
  await networks.prefetch("other", signal);
  expect(calls).toEqual([]);
  expect(logged).toEqual(["cannot create a network in advance"]);
});
