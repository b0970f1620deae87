import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";

import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { closedAddress } from "../../../test/setup/closed-address.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { CHECK_PERIOD_MS, Liveness } from "./core/liveness.js";
import { answers } from "./host-answers.js";
import { NodeProber } from "./node-prober.js";

const ID = "a" as NodeId;

/** @returns the states of a manager that does not connect to the new leader, by second. */
async function statesOf(host: "answers" | "is silent"): Promise<string[]> {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const manager = { memberId: "1.1", address: "192.0.2.1:2377" };
  const node = { ...sampleNode({ id: ID, state: "ready" }), manager };
  await store.update((tx) => tx.apply({ kind: "create-node", node }));
  const liveness = new Liveness(clock.nowMs());
  liveness.expect(ID, { state: "ready", periodMs: 500, expectedSessions: 1 }, clock.nowMs());
  const asked: string[] = [];
  const prober = new NodeProber({
    nodeId: "leader" as NodeId,
    store,
    clock,
    liveness,
    sessions: new Map(),
    answers: (address) => {
      asked.push(address);
      return Promise.resolve(host === "answers");
    },
  });
  const states: string[] = [];
  for (let ms = CHECK_PERIOD_MS; ms <= 40_000; ms += CHECK_PERIOD_MS) {
    await clock.advance(CHECK_PERIOD_MS);
    prober.askMissingManagers();
    for (const id of liveness.check(clock.nowMs(), "fresh"))
      states.push(`${ms / 1_000} s: ${liveness.statusOf(id)?.state}`);
  }
  expect(new Set(asked)).toEqual(new Set([manager.address]));
  return states;
}

test("a new leader gives a stopped daemon as much time as one that ended its session", async () => {
  expect(await statesOf("answers")).toEqual(["1.1 s: disconnected", "30 s: down"]);
});

test("a host that does not answer is down after the usual silence", async () => {
  expect(await statesOf("is silent")).toEqual(["3 s: down"]);
});

test("a host answers by refusing a connection or the handshake, but not by accepting a connection", async () => {
  expect(await answers(await closedAddress())).toBe(true);
  const frozen = createServer().listen(0, "127.0.0.1");
  const closing = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await Promise.all([frozen, closing].map((server) => once(server, "listening")));
  const addressOf = (server: Server): string =>
    `127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await answers(addressOf(closing))).toBe(true);
  expect(await answers(addressOf(frozen))).toBe(false);
  frozen.close();
  closing.close();
});
