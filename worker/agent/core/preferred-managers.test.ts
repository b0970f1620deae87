import { expect, test } from "vitest";

import { PreferredManagers } from "./preferred-managers.js";

test("a new address and the managers that it names are tried once before the known ones", () => {
  const preferred = new PreferredManagers(["own", "follower"]);
  const candidates = () => preferred.candidates(["own"], ["follower"]);
  expect(candidates()).toEqual(["follower"]);
  preferred.attemptEnded("follower", ["follower", "leader"]);
  expect(candidates()).toEqual(["leader"]);
  preferred.attemptEnded("leader", ["follower", "leader"]);
  expect(candidates()).toEqual(["own", "follower"]);
});

test("after the first session, no address delays a failover", () => {
  const preferred = new PreferredManagers(["a", "b"]);
  preferred.sessionEstablished();
  expect(preferred.candidates(["c"], ["a", "b"])).toEqual(["c", "a", "b"]);
});
