import { describe, expect, test } from "vitest";

import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { NodeMoments } from "../../../shared/model/standby/moment.js";
import { LEASE_END_MS } from "../../../shared/standby/lease-grantor.js";
import { replication, type RoundsHost, RoundsWorld } from "../../../test/standbys/rounds-world.js";

const NEVER = new AbortController().signal;

/** `b` has a moment of the volume `db` of `a`, and has just renewed its lease. */
async function twoHosts() {
  const world = new RoundsWorld();
  const a = await world.addHost("a");
  const b = await world.addHost("b");
  a.write("db", "1");
  world.assign(replication(a, b, ["db"]));
  await world.clock.advance(10_000);
  b.grantor?.renew(a.id, { leaseIds: ["lease-db"], surrendered: [] });
  return { world, clock: world.clock, a, b };
}

function contentOf(host: RoundsHost, answer: NodeMoments | undefined): (string | undefined)[] {
  const volumes = answer?.moments[0]?.volumes ?? [];
  return volumes.map(({ key, snapshotId: id }) => host.pool.contentOf({ key, id }));
}

describe("round", () => {
  test("answers at once with a round that began after it, whose snapshots outlast the next", async () => {
    const { a, b, clock } = await twoHosts();
    a.pool.onStep = (step) => (step === "taken" ? clock.sleep(100, NEVER) : undefined);
    await clock.advance(2_050);
    a.write("db", "2");
    const answering = a.order({ kind: "round", receiverId: b.id, keys: ["db"] });
    await clock.advance(150);
    const answer = await answering;
    a.write("db", "3");
    await clock.advance(10_000);
    expect(b.received["db"]).toBe("123");
    expect(contentOf(b, answer)).toEqual(["12"]);
  });

  test("waits for the assignments and the first transfer, and reports its progress", async () => {
    const { a, clock, world } = await twoHosts();
    const c = await world.addHost("c");
    a.write("db", "x".repeat(100_000));
    a.pool.onStep = (step) => (step === "send db" ? clock.sleep(1_000, NEVER) : undefined);
    const progress: number[] = [];
    const answering = a.order({ kind: "round", receiverId: c.id, keys: ["db"] }, ({ bytes }) =>
      progress.push(bytes),
    );
    await clock.advance(1_000);
    world.assign(replication(a, c, ["db"]));
    await clock.advance(8_000);
    expect(contentOf(c, await answering)[0]).toHaveLength(100_001);
    expect(new Set(progress).size).toBeGreaterThan(5);
  });

  test("fails with the receiver's cause, and may be repeated if its assignments are behind", async () => {
    const { a, clock, world } = await twoHosts();
    const c = await world.addHost("c");
    const order = { kind: "round", receiverId: c.id, keys: ["db"] } as const;
    a.assign(replication(a, c, ["db"]));
    await expect(a.order(order)).rejects.toMatchObject({ code: "unavailable" });
    c.assign(replication(a, c, ["db"]));
    c.pool.onStep = (step) => {
      if (step === "receive db") throw new FailedPreconditionError("the pool is full");
    };
    const answering = a.order(order);
    await clock.advance(2_000);
    await expect(answering).rejects.toThrow("the pool is full");
  });

  test.each([
    ["the hold ends", (a: RoundsHost) => a.holds.close(), "was interrupted"],
    ["a container starts", (a: RoundsHost) => a.writer.abort(new Error("in use")), "in use"],
  ])("a last round fails if %s", async (_, disturb, message) => {
    const { a, b, clock } = await twoHosts();
    const order = { kind: "round", receiverId: b.id, keys: ["db"], holdId: "h" } as const;
    await expect(a.order(order)).rejects.toThrow("was interrupted");
    a.holds.hold({ kind: "hold", holdId: "h", names: ["other"], limitMs: 60_000 });
    await expect(a.order(order)).rejects.toThrow("volume db has no hold");
    a.holds.hold({ kind: "hold", holdId: "h", names: ["db"], limitMs: 60_000 });
    expect(contentOf(b, await a.order(order))).toEqual(["1"]);
    a.pool.onStep = (step) => (step === "taken" ? disturb(a) : undefined);
    const answering = a.order(order);
    await clock.advance(0);
    await expect(answering).rejects.toThrow(message);
  });
});

describe("the last round of a move", () => {
  async function afterLastRound() {
    const hosts = await twoHosts();
    const { a, b, clock } = hosts;
    a.write("db", "2");
    a.holds.hold({ kind: "hold", holdId: "h", names: ["db"], limitMs: 60_000 });
    const last = { holdId: "h", cloneIds: { db: "db-b" } };
    await a.order({ kind: "round", receiverId: b.id, keys: ["db"], ...last });
    await clock.advance(10_000);
    return hosts;
  }

  test("stays on the former primary as a moment of the clone, until a later one arrives", async () => {
    const { a, b, clock, world } = await afterLastRound();
    world.assign();
    a.cutPower();
    await a.start();
    expect(a.rounds.reports?.["db"]?.Received).toEqual({ CopyID: "db-b" });
    expect(contentOf(a, await a.order({ kind: "moments" }))).toEqual(["12"]);
    b.write("db", "123");
    world.assign(replication(b, a, ["db"]));
    await clock.advance(4_000);
    expect(a.received).toEqual({ db: "123" });
  });

  test("is forgotten if the move fails", async () => {
    const { a, clock } = await afterLastRound();
    await clock.advance(60_000);
    expect(a.received).toEqual({});
  });
});

describe("take-over", () => {
  const volumes = [{ key: "db", copyId: "db-a", leaseId: "lease-db" }];
  const ORDER = { kind: "take-over", revokedBy: "recovery", volumes } as const;
  const REVOKED = { revokedBy: "recovery" };

  test("of a lost primary answers at the end of the lease, and not before the revocation", async () => {
    const { a, b, clock } = await twoHosts();
    a.cutPower();
    const answering = b.order(ORDER);
    await clock.advance(1_000);
    b.assign(replication(a, b, ["db"], REVOKED));
    await clock.advance(LEASE_END_MS);
    expect((await answering)?.moments[0]?.ageMs).toBe(LEASE_END_MS);
    const other = b.order({ ...ORDER, revokedBy: "another" });
    await clock.advance(30_000);
    await expect(other).rejects.toThrow("the arrival of the revocation took longer");
  });

  test("of a reachable primary has what was written until the lease ended", async () => {
    const { a, b, clock } = await twoHosts();
    b.assign(replication(a, b, ["db"], REVOKED));
    const answering = b.order(ORDER);
    await clock.advance(LEASE_END_MS - 1);
    a.write("db", "2");
    await clock.advance(2_000);
    expect(contentOf(b, await answering)).toEqual(["12"]);
  });

  test("waits only briefly for a last round that is slow", async () => {
    const { a, b, clock } = await twoHosts();
    b.assign(replication(a, b, ["db"], REVOKED));
    a.pool.onStep = (step) => (step === "send db" ? clock.sleep(20_000, NEVER) : undefined);
    a.write("db", "2");
    const answering = b.order(ORDER);
    await clock.advance(LEASE_END_MS + 4_000);
    const answer = await answering;
    await clock.advance(30_000);
    expect(contentOf(b, answer)).toEqual(["1"]);
    expect(b.received["db"]).toBe("1");
  });

  /** The leases end soon after their revocation, as they do if the primary surrenders them. */
  function surrender(a: RoundsHost, b: RoundsHost): void {
    b.assign(replication(a, b, ["db"], REVOKED));
    const surrendered = [{ leaseId: "lease-db", ...REVOKED }];
    b.grantor?.renew(a.id, { leaseIds: ["lease-db"], surrendered });
  }

  test("gives a slow round no less time after a surrender", async () => {
    const { a, b, clock } = await twoHosts();
    a.pool.onStep = (step) => (step === "send db" ? clock.sleep(17_000, NEVER) : undefined);
    a.write("db", "2");
    await clock.advance(12_000);
    surrender(a, b);
    const answering = b.order(ORDER);
    await clock.advance(LEASE_END_MS + 4_000);
    expect(contentOf(b, await answering)).toEqual(["12"]);
  });

  test("stops waiting once the rounds have failed for 15 s", async () => {
    const { a, b, clock } = await twoHosts();
    a.pool.beforeFreeze = () => Promise.reject(new Error("the engine is away"));
    a.write("db", "2");
    await clock.advance(13_000);
    surrender(a, b);
    let hasAnswered = false;
    void b.order(ORDER).then(() => (hasAnswered = true));
    await clock.advance(2_100);
    expect(hasAnswered).toBe(true);
  });

  test("waits for no last round of a primary whose rounds have been failing", async () => {
    const { a, b, clock } = await twoHosts();
    a.pool.beforeFreeze = () => Promise.reject(new Error("the engine is away"));
    a.write("db", "2");
    await clock.advance(16_000);
    b.assign(replication(a, b, ["db"], REVOKED));
    let hasAnswered = false;
    void b.order(ORDER).then(() => (hasAnswered = true));
    await clock.advance(100);
    expect(hasAnswered).toBe(true);
  });

  test("fixes the moment while the leases are revoked, also across a power cut", async () => {
    const { a, b, clock } = await twoHosts();
    b.assign(replication(a, b, ["db"], REVOKED));
    const answering = b.order(ORDER);
    await clock.advance(10_000);
    const first = await answering;
    b.cutPower();
    await b.start();
    a.write("db", "2");
    const repeating = b.order(ORDER);
    await clock.advance(30_000);
    expect((await repeating)?.moments[0]?.volumes).toEqual(first?.moments[0]?.volumes);
    expect(b.received["db"]).toBe("1");
    b.assign(replication(a, b, ["db"]));
    await clock.advance(2_000);
    expect(b.received["db"]).toBe("12");
  });

  test.each([
    ["was not fenced", (a: RoundsHost) => a.unfenced.add("lease-db"), "no fence in place"],
    [
      "has lost its snapshot",
      (_: RoundsHost, b: RoundsHost) => (b.pool.snapshots = []),
      "no complete",
    ],
  ])("is refused if the newest moment %s", async (_, spoil, message) => {
    const { a, b, clock } = await twoHosts();
    spoil(a, b);
    await clock.advance(2_000);
    a.cutPower();
    b.assign(replication(a, b, ["db"], REVOKED));
    const answering = b.order(ORDER);
    await clock.advance(LEASE_END_MS);
    await expect(answering).rejects.toThrow(message);
  });
});
