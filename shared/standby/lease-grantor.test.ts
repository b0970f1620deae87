import { expect, test } from "vitest";

import type { NodeId } from "../model/ids.js";
import { ManualClock } from "../ports/manual-clock.js";
import { LEASE_END_MS, LeaseGrantor } from "./lease-grantor.js";

const HOLDER = "a" as NodeId;

test("only the holder gets its lease", () => {
  const holderOf = (id: string) => (id === "own" ? HOLDER : undefined);
  const grantor = new LeaseGrantor({ clock: new ManualClock(), holderOf });
  expect(grantor.grant(HOLDER, ["own", "unknown"])).toEqual(["own"]);
  expect(grantor.grant("b" as NodeId, ["own"])).toEqual([]);
});

test.each([
  ["the start of the grantor", undefined, 1_000, LEASE_END_MS],
  ["the last grant", 20_000, 22_000, 20_000 + LEASE_END_MS],
  ["the revocation, if that comes later", 1_000, 30_000, 30_000],
])("a wait depends on %s", async (_, grantMs, revocationMs, endMs) => {
  const clock = new ManualClock();
  const holderOf = () => (clock.nowMs() < revocationMs ? HOLDER : undefined);
  const grantor = new LeaseGrantor({ clock, holderOf });
  if (grantMs !== undefined) clock.after(grantMs, () => grantor.grant(HOLDER, ["lease"]));
  const ended = grantor.untilEnded(["lease"], new AbortController().signal);
  const endedMs = ended.then(() => clock.nowMs());
  await clock.advance(60_000);
  expect(await endedMs).toBe(endMs);
});
