/** Calls over the loopback interface, to a manager that answers late on a manual clock. */
import { expect, onTestFinished, test } from "vitest";

import { LeaderClient } from "../../manager/leader/forward/leader-client.js";
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import { silentLogger as logger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { LEAVE, SHUT_DOWN } from "../../shared/rpc/dispatcher-rpc.js";
import { RpcServer } from "../../shared/rpc/rpc-server.js";
import { testCluster } from "../../test/identities.js";
import type { NodeIdentity } from "../identity/identity.js";
import { managerCallTimeout } from "./first-reachable.js";
import { ManagerClient } from "./manager-client.js";

const ANSWER_MS = 7_000;

interface SlowManager {
  readonly address: string;
  readonly clock: ManualClock;
  readonly identity: NodeIdentity;
}

async function slowManager(): Promise<SlowManager> {
  const clock = new ManualClock();
  const { identity } = await (await testCluster()).certify("manager");
  const server = new RpcServer({ identity, clock: systemClock, logger });
  onTestFinished(() => server.close());
  server.unary(LEAVE, async () => {
    const before = clock.pending;
    await clock.advance(ANSWER_MS);
    // A caller that has given up would otherwise race with this answer.
    return clock.pending < before ? await new Promise<never>(() => undefined) : {};
  });
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  return { address: `127.0.0.1:${port}`, clock, identity: identity as NodeIdentity };
}

test("a node's second call reaches a manager that always needs 7 s", async () => {
  const { address, clock, identity } = await slowManager();
  const client = new ManagerClient({
    ...{ identity, clock, logger, callTimeout: managerCallTimeout() },
    addresses: () => [address],
    localManager: () => undefined,
  });
  const call = (): Promise<unknown> => client.call((manager) => manager.call(LEAVE, {}));
  await expect(call()).rejects.toThrow("no answer within 5000 ms");
  await expect(call()).resolves.toEqual({});
});

test.each([
  ["is repeated until a manager leads", 1, 2],
  ["is given up after 2 s", 100, 3],
])("the report of a shutdown %s", async (_what, refusals, expectedCalls) => {
  const { identity } = await (await testCluster()).certify("manager");
  const server = new RpcServer({ identity, clock: systemClock, logger });
  onTestFinished(() => server.close());
  let [calls, nowMs] = [0, 0];
  server.unary(SHUT_DOWN, () =>
    ++calls > refusals ? Promise.resolve({}) : Promise.reject(new NoLeaderError("no leader")),
  );
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  // No call times out on this clock, and each pause takes a second.
  const clock = Object.assign(new ManualClock(), {
    nowMs: () => nowMs,
    sleep: () => Promise.resolve(void (nowMs += 1_000)),
  });
  await new ManagerClient({
    ...{ identity: identity as NodeIdentity, clock, logger, callTimeout: managerCallTimeout() },
    addresses: () => [`127.0.0.1:${port}`],
    localManager: () => undefined,
  }).reportShutdown();
  expect(calls).toBe(expectedCalls);
});

test("a follower's first call reaches a leader that always needs 7 s", async () => {
  const { address, clock, identity } = await slowManager();
  const whyUnavailable = (): NoLeaderError => new NoLeaderError("no leader");
  const client = new LeaderClient({ identity, clock, leader: () => ({ address }), whyUnavailable });
  onTestFinished(() => client.close());
  const handleLocally = (): Promise<never> => Promise.reject(whyUnavailable());
  const call = client.call({ method: LEAVE, request: {}, handleLocally, idempotent: "no" });
  await expect(call).resolves.toEqual({});
});

test("a follower gives that call up after 5 s if it has lost its leader", async () => {
  const { address, clock, identity } = await slowManager();
  const whyUnavailable = (): NoLeaderError => new NoLeaderError("no leader");
  const startMs = clock.nowMs();
  const leader = () => (clock.nowMs() === startMs ? { address } : undefined);
  const client = new LeaderClient({ identity, clock, leader, whyUnavailable });
  onTestFinished(() => client.close());
  const handleLocally = (): Promise<never> => Promise.reject(whyUnavailable());
  const call = client.call({ method: LEAVE, request: {}, handleLocally, idempotent: "yes" });
  await expect(call).rejects.toMatchObject({ code: "outcome-unknown" });
});
