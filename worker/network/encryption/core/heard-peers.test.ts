import { expect, test } from "vitest";

import { unheardPeers, withCounters, withPeers } from "./heard-peers.js";

const PEER = "192.0.2.2";

test.each<[string, number[], "steady" | "switch", boolean]>([
  ["a new peer gets some time", [0, 0], "steady", false],
  ["a switch needs a packet", [0, 0], "switch", true],
  ["packets from before a restart prove nothing", [7, 7], "switch", true],
  ["one packet is a proof", [0, 1], "switch", false],
  ["no packet has ever arrived", [0, 0, 0, 0, 0], "steady", true],
  ["two probes are lost", [0, 1, 1, 1, 2], "steady", false],
  ["the packets have stopped", [0, 1, 1, 1, 1, 1], "steady", true],
  ["a rotation has removed a counter", [0, 9, 2, 3, 4, 5], "steady", false],
])("%s", (_what, readings, situation, isUnheard) => {
  let peers = withPeers(new Map(), [PEER], 0);
  for (const [at, packets] of readings.entries())
    peers = withCounters(peers, new Map([[PEER, packets]]), at * 10_000);
  const nowMs = (readings.length - 1) * 10_000;
  expect(unheardPeers(peers, nowMs, situation)).toEqual(isUnheard ? [PEER] : []);
});
