/** A link over the loopback interface, to a peer that answers late on a manual clock. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { RpcServer } from "../../../shared/rpc/rpc-server.js";
import { testCluster } from "../../../test/identities.js";
import { patienceMs } from "../../../test/setup/patience.js";
import type { MemberId } from "../core/member-id.js";
import type { Message } from "../core/message.js";
import { PeerLink } from "./peer-link.js";
import { MESSAGES } from "./raft-rpc.js";

let clock: ManualClock;
let server: RpcServer;
let link: PeerLink;
let delaysMs: { hello: number; ping: number };
/** Pings that the peer has received on its newest connection. */
let pings: number;
let electionTimeoutMs: number;
/** The commit index of each append that the peer has received. */
let commits: number[];

beforeEach(async () => {
  clock = new ManualClock();
  pings = 0;
  commits = [];
  electionTimeoutMs = 500;
  const { identity } = await (await testCluster()).certify("manager");
  server = new RpcServer({ identity, clock: systemClock, logger: silentLogger });
  server.stream(MESSAGES, async (stream) => {
    for await (const frame of stream.messages) {
      if (frame.kind === "messages") {
        for (const message of frame.messages)
          if (message.kind === "append") commits.push(message.commit);
        continue;
      }
      const pong = frame.kind === "ping" ? frame.ping : 0;
      pings = frame.kind === "ping" ? pings + 1 : 0;
      clock.after(delaysMs[frame.kind], () => stream.send({ pong }));
    }
  });
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  const [from, to] = ["one", "two"] as [MemberId, MemberId];
  const ignore = (): void => undefined;
  link = new PeerLink({
    ...{ peer: to, identity, clock, random: seededRandom("link"), logger: silentLogger },
    ...{ onUnreachable: ignore, onRemoved: ignore, onUnused: ignore },
    hello: () => ({ from, to, address: "" }),
    addresses: () => [`127.0.0.1:${port}`],
    electionTimeoutMs: () => electionTimeoutMs,
  });
});

afterEach(() => {
  link.close();
  server.close();
});

async function advanceUntil(holds: () => boolean): Promise<void> {
  const step = async (): Promise<void> => {
    await clock.advance(100);
    expect(holds()).toBe(true);
  };
  await vi.waitFor(step, { interval: 2, timeout: patienceMs(20_000) });
}

test("connects to a peer whose every handshake takes 3 s", async () => {
  delaysMs = { hello: 3_000, ping: 0 };
  await advanceUntil(() => link.state === "up");
});

test("keeps its connection to a peer whose every answer to a ping takes 2 s", async () => {
  delaysMs = { hello: 0, ping: 2_000 };
  await advanceUntil(() => pings >= 10);
});

test("after a slow handshake, still drops a silent peer within two seconds", async () => {
  delaysMs = { hello: 3_000, ping: 3_600_000 };
  await advanceUntil(() => link.state === "up");
  await clock.advance(2_000);
  expect(link.state).not.toBe("up");
});

test("with a longer election timeout, waits for a silent peer three times as long as that", async () => {
  electionTimeoutMs = 3_000;
  delaysMs = { hello: 0, ping: 3_600_000 };
  await advanceUntil(() => link.state === "up");
  await clock.advance(8_500);
  expect(link.state).toBe("up");
  await clock.advance(1_000);
  expect(link.state).not.toBe("up");
});

test("an append without entries gives way to a later append, and is sent if none follows", async () => {
  delaysMs = { hello: 0, ping: 0 };
  await advanceUntil(() => link.state === "up");
  const append = (commit: number, entries: readonly object[]): void =>
    link.send({
      kind: "append",
      term: 1,
      previous: { index: 9, term: 1 },
      commit,
      entries,
    } as Message);
  append(1, []);
  append(2, [{ kind: "data", index: 10, term: 1, data: Buffer.of(1) }]);
  append(3, []);
  append(4, []);
  await advanceUntil(() => commits.includes(4));
  expect(commits).toEqual([2, 4]);
});
