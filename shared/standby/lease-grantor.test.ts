import { expect, test } from "vitest";

import type { NodeId } from "../model/ids.js";
import { ManualClock } from "../ports/manual-clock.js";
import { LEASE_END_MS, LeaseGrantor } from "./lease-grantor.js";

const HOLDER = "a" as NodeId;
const asking = (...leaseIds: string[]) => ({ leaseIds, surrendered: [] });

test("only the holder gets its lease", () => {
  const holderOf = (id: string) => (id === "own" ? { nodeId: HOLDER } : undefined);
  const grantor = new LeaseGrantor({ clock: new ManualClock(), holderOf });
  expect(grantor.renew(HOLDER, asking("own", "unknown")).grantedIds).toEqual(["own"]);
  expect(grantor.renew("b" as NodeId, asking("own")).grantedIds).toEqual([]);
});

test.each([
  ["the start of the grantor", undefined, 1_000, LEASE_END_MS],
  ["the last grant", 20_000, 22_000, 20_000 + LEASE_END_MS],
  ["the revocation, if that comes later", 1_000, 30_000, 30_000],
])("a wait depends on %s", async (_, grantMs, revocationMs, endMs) => {
  const clock = new ManualClock();
  const holderOf = () => (clock.nowMs() < revocationMs ? { nodeId: HOLDER } : undefined);
  const grantor = new LeaseGrantor({ clock, holderOf });
  if (grantMs !== undefined) clock.after(grantMs, () => grantor.renew(HOLDER, asking("lease")));
  const ended = grantor.untilEnded(["lease"], new AbortController().signal);
  const endedMs = ended.then(() => clock.nowMs());
  await clock.advance(60_000);
  expect(await endedMs).toBe(endMs);
});

test.each([
  ["the holder's surrender ends a wait", HOLDER, "second", 21_000],
  ["a surrender to an earlier revocation ends no wait", HOLDER, "first", 20_000 + LEASE_END_MS],
  ["the surrender of another node ends no wait", "b" as NodeId, "second", 20_000 + LEASE_END_MS],
])("%s", async (_, nodeId, revokedBy, endMs) => {
  const clock = new ManualClock();
  const holderOf = () => ({
    nodeId: HOLDER,
    revokedBy: clock.nowMs() > 20_000 ? "second" : undefined,
  });
  const grantor = new LeaseGrantor({ clock, holderOf });
  clock.after(20_000, () => grantor.renew(HOLDER, asking("lease")));
  const surrendered = [{ leaseId: "lease", revokedBy }];
  clock.after(20_990, () => grantor.renew(nodeId, { leaseIds: ["lease"], surrendered }));
  const ended = grantor.untilEnded(["lease"], new AbortController().signal);
  const endedMs = ended.then(() => clock.nowMs());
  await clock.advance(60_000);
  expect(await endedMs).toBe(endMs);
});
