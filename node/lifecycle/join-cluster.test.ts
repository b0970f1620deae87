import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { Issuer } from "../../manager/certificates/ca/issuer.js";
import { newJoinTokens } from "../../manager/certificates/ca/join-tokens.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import { completeSwarmSpec } from "../../shared/docker-api/defaults.js";
import {
  NoLeaderError,
  OutcomeUnknownError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { GET_ROOT, ISSUE } from "../../shared/rpc/ca-rpc.js";
import { RpcServer } from "../../shared/rpc/rpc-server.js";
import { patienceMs } from "../../test/setup/patience.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { temporaryFolder } from "../../test/test-host.js";
import { initIdentity } from "../identity/identity.js";
import { joinThroughAny } from "./join-cluster.js";

/** What the caller gets instead of the answer of a call that the manager has executed. */
type Fault = Error | "silence";

/** Each pause between two attempts takes 10 s on this clock, and no real time. */
function fastClock(): Clock & { expireTimeouts(): void } {
  let nowMs = 0;
  const timeouts = new Set<() => void>();
  return {
    ...patientClock,
    nowMs: () => nowMs,
    sleep: () => Promise.resolve(void (nowMs += 10_000)),
    after(_delayMs, callback) {
      timeouts.add(callback);
      return { cancel: () => void timeouts.delete(callback) };
    },
    expireTimeouts: () => timeouts.forEach((expire) => expire()),
  };
}

async function managerWith(path: string, faults: Fault[]) {
  const folder = await temporaryFolder();
  const ports = { clock: patientClock, random: systemRandom(), logger: silentLogger };
  const { identity, authority } = await initIdentity({ ...ports, dataDir: join(folder, "a") });
  const { store } = createMemoryStore(ports);
  const joinTokens = newJoinTokens(authority, ports.random);
  const stored = { id: identity.node.clusterId, version: 0, createdAtMs: 0, updatedAtMs: 0 };
  const cluster = { ...stored, spec: completeSwarmSpec({}), authority, joinTokens, epoch: 0 };
  await store.update((tx) => tx.apply({ kind: "create-cluster", cluster }));
  const clock = fastClock();
  const server = new RpcServer({ ...ports, identity });
  onTestFinished(() => server.close());
  new Issuer({ ...ports, store, identity }).serveOn({
    unary: (method, handler) =>
      server.unary(method, async (request, caller) => {
        const answer = await handler(request, caller);
        const fault = method.path === path ? faults.shift() : undefined;
        if (fault instanceof Error) throw fault;
        if (fault === "silence") clock.expireTimeouts();
        return answer;
      }),
  });
  const address = `127.0.0.1:${await server.listen({ host: "127.0.0.1", port: 0 })}`;
  const callTimeout = new GrowingTimeout({ firstMs: patienceMs(5_000), limitMs: Infinity });
  const host = { ...ports, clock, callTimeout, dataDir: join(folder, "b"), replaces: [] };
  return {
    address,
    nodeIds: () => store.committed.nodes().map(({ id }) => id),
    joinThrough: (addresses: string[]) =>
      joinThroughAny(addresses, { JoinToken: joinTokens.worker }, host),
  };
}

const NO_LEADER = new NoLeaderError("no leader");
const UNKNOWN = new OutcomeUnknownError("the leader was lost");

test.each([GET_ROOT.path, ISSUE.path])(
  "a join outlasts elections and a silent manager in %s, and creates one node",
  async (path) => {
    const manager = await managerWith(path, [NO_LEADER, UNKNOWN, "silence"]);
    const { node } = await manager.joinThrough([manager.address]);
    expect(manager.nodeIds()).toEqual([node.nodeId]);
  },
);

test("the next manager returns the node that a silent one has created", async () => {
  const manager = await managerWith(ISSUE.path, ["silence", NO_LEADER, "silence"]);
  const { node } = await manager.joinThrough([manager.address, manager.address]);
  expect(manager.nodeIds()).toEqual([node.nodeId]);
});

test("after a minute, the error says how to remove a node that may be left", async () => {
  const manager = await managerWith(ISSUE.path, Array<Fault>(7).fill(UNKNOWN));
  await expect(manager.joinThrough([manager.address])).rejects.toThrow(
    /the leader was lost.*`skep node rm NODE`/,
  );
});

test("a manager's own error ends the join at once", async () => {
  const manager = await managerWith(ISSUE.path, [new UnavailableError("no external CA signed")]);
  await expect(manager.joinThrough([manager.address])).rejects.toThrow(/no external CA signed$/);
});
