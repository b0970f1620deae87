import { expect, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { LEASE_END_MS } from "../../../shared/standby/lease-grantor.js";
import { replication, type RoundsHost, RoundsWorld } from "../../../test/standbys/rounds-world.js";

const NEVER = new AbortController().signal;
const LARGE = "x".repeat(200_000);

/** `a` is the primary of `db` and `files`, and `b` has their first moment. */
async function twoHosts() {
  const world = new RoundsWorld();
  const a = await world.addHost("a");
  const b = await world.addHost("b");
  a.write("db", "1");
  a.write("files", "1");
  const set = replication(a, b, ["db", "files"]);
  world.assign(set);
  await world.clock.advance(0);
  expect(b.received).toEqual({ db: "1", files: "1" });
  return { world, clock: world.clock, a, b, set };
}

function ageOf(host: RoundsHost): number | undefined {
  return host.rounds.figures.ages[0]?.ageMs;
}

function recordSteps(host: RoundsHost): string[] {
  const steps: string[] = [];
  host.pool.onStep = (step) => void steps.push(step);
  return steps;
}

test("a write reaches the standby within a period, as a difference, and old snapshots go", async () => {
  const { a, b, clock } = await twoHosts();
  a.write("db", LARGE);
  await clock.advance(2_000);
  const { sentBytes } = a.rounds.figures;
  expect(sentBytes).toBeGreaterThan(LARGE.length);
  a.write("db", "2");
  await clock.advance(2_000);
  expect(b.received).toEqual({ db: `1${LARGE}2`, files: "1" });
  expect(a.rounds.figures.sentBytes - sentBytes).toBeLessThan(100);
  for (const host of [a, b]) expect(host.pool.snapshots).toHaveLength(2);
  expect(b.rounds.reports?.["db"]).toEqual({
    HasSnapshots: true,
    Received: { CopyID: "db-a", LeaseID: "lease-db" },
  });
});

test("an idle set stays young without a connection, a synced write or a new description", async () => {
  const { a, b, clock, world } = await twoHosts();
  await clock.advance(20_000);
  const before = [world.connections, a.descriptionChanges, b.descriptionChanges];
  const ofPrimary = recordSteps(a);
  const ofStandby = recordSteps(b);
  await clock.advance(61_000);
  expect(ageOf(b)).toBe(1_000);
  expect([world.connections, a.descriptionChanges, b.descriptionChanges]).toEqual(before);
  expect(new Set(ofPrimary)).toEqual(new Set(["list", "take", "taken"]));
  expect(new Set(ofStandby)).toEqual(new Set(["list", "write soon", "written soon"]));
});

test("a host without replications and snapshots has no timer", async () => {
  const world = new RoundsWorld();
  const a = await world.addHost("a");
  world.assign();
  await world.clock.advance(MINUTE_MS);
  expect(world.clock.pending).toBe(0);
  expect(a.rounds.reports).toBeUndefined();
});

test("the age counts from the start of a slow round, which does not fail", async () => {
  const { a, b, clock } = await twoHosts();
  a.pool.onStep = (step) => (step === "send db" ? clock.sleep(40_000, NEVER) : undefined);
  b.pool.onStep = (step) => {
    if (step === "written durable") a.cutPower();
    return step === "sync db" ? clock.sleep(20_000, NEVER) : undefined;
  };
  a.write("db", "2");
  await clock.advance(62_000);
  expect(b.received["db"]).toBe("12");
  expect(ageOf(b)).toBe(60_000);
});

test.each(["a", "b"] as const)(
  "after a power cut of %s at any step, the standby has one whole moment, and catches up by the difference",
  async (name) => {
    let cuts = 0;
    for (let hasCut = true; hasCut; cuts++) {
      const hosts = await twoHosts();
      const { a, b, clock } = hosts;
      const victim = hosts[name];
      for (const key of ["db", "files"]) a.write(key, LARGE.slice(0, 20_000));
      await clock.advance(2_000);
      const before = b.received["db"];
      let left = cuts;
      victim.pool.onStep = () => (left-- === 0 ? victim.cutPower() : undefined);
      for (const key of ["db", "files"]) a.write(key, "2");
      await clock.advance(2_000);
      hasCut = left < 0;
      victim.pool.onStep = () => undefined;
      await a.stop();
      if (b.running === undefined) await b.start();
      await clock.advance(0);
      expect([before, `${before}2`]).toContain(b.received["db"]);
      expect(b.received["files"]).toBe(b.received["db"]);
      await a.start();
      await clock.advance(4_000);
      expect(b.received).toEqual({ db: `${before}2`, files: `${before}2` });
      expect(a.rounds.figures.sentBytes).toBeLessThan(1_000);
      for (const host of [a, b]) expect(host.pool.snapshots).toHaveLength(2);
    }
    expect(cuts).toBeGreaterThan(7);
  },
);

test("a moment that cannot be stored does not count, keeps the one before, and is reported", async () => {
  const { a, b, clock } = await twoHosts();
  b.pool.onStep = (step) => {
    if (step === "write durable") throw new Error("no space left on device");
  };
  for (let round = 0; round < 12; round++) {
    a.write("db", "2");
    await clock.advance(2_000);
  }
  expect(b.received["db"]).toBe("1");
  expect(b.pool.snapshots).toHaveLength(3);
  expect(a.pool.snapshots.length).toBeLessThanOrEqual(3);
  for (const host of [a, b]) expect(host.rounds.reports?.["db"]?.Error).toMatch("no space left");
  expect(b.rounds.reports?.["db"]?.LateSince).toBe("2026-01-01T00:00:00.000Z");
  expect(a.rounds.figures.failedRounds).toBe(9);
  b.pool.onStep = () => undefined;
  await clock.advance(6_000);
  expect(a.rounds.reports?.["db"]).toEqual({ HasSnapshots: true });
  expect(Object.keys(b.rounds.reports?.["db"] ?? {})).toEqual(["HasSnapshots", "Received"]);
});

test("the age of an idle standby survives a restart, also if the wall clock is set back", async () => {
  const { a, b, clock } = await twoHosts();
  await clock.advance(10 * MINUTE_MS);
  a.cutPower();
  await b.stop();
  await clock.advance(30_000);
  clock.shiftWall(-HOUR_MS);
  await b.start();
  expect(ageOf(b)).toBe(30_000);
  expect(b.rounds.reports?.["db"]?.Received).toBeDefined();
});

test.each([
  ["is right", 0, 10 * MINUTE_MS],
  ["was set back", -HOUR_MS, DAY_MS],
])(
  "after a reboot with a wall clock that %s, a standby is not younger",
  async (_, shiftMs, ageMs) => {
    const { a, b, clock } = await twoHosts();
    a.cutPower();
    b.cutPower();
    await clock.advance(10 * MINUTE_MS);
    clock.shiftWall(shiftMs);
    await b.start();
    expect(ageOf(b)).toBe(ageMs);
    clock.shiftWall(-5 * MINUTE_MS);
    expect(ageOf(b)).toBe(ageMs);
  },
);

test("a first transfer and its catching up do not make the rest of the set late", async () => {
  const { a, b, clock, world } = await twoHosts();
  a.write("videos", LARGE);
  a.pool.onStep = (step) => (step === "send videos" ? clock.sleep(3_000, NEVER) : undefined);
  world.assign(replication(a, b, ["db", "files", "videos"]));
  await clock.advance(20_000);
  const [transfer] = (await b.order({ kind: "moments" }))?.transfers ?? [];
  expect(transfer?.key).toBe("videos");
  expect(transfer?.bytes).toBeGreaterThan(50_000);
  a.write("videos", LARGE);
  for (let second = 0; second < 80; second++) {
    await clock.advance(1_000);
    expect(ageOf(b)).toBeLessThanOrEqual(2_000);
  }
  expect(b.received["videos"]).toHaveLength(2 * LARGE.length);
  expect(b.rounds.receiver.moments).toHaveLength(1);
  expect(a.rounds.figures.failedRounds).toBe(0);
});

test("two first transfers run at a time, and a receiver that hangs blocks no other", async () => {
  const { a, b, clock, set, world } = await twoHosts();
  const c = await world.addHost("c");
  const begun: string[] = [];
  c.pool.onStep = (step) => {
    if (!step.startsWith("receive ")) return undefined;
    begun.push(step);
    return new Promise(() => undefined);
  };
  for (const key of ["db", "logs", "new"]) a.write(key, LARGE);
  world.assign(set, replication(a, c, ["db", "files", "logs"]));
  await clock.advance(MINUTE_MS);
  world.assign(
    replication(a, b, ["db", "files", "new"]),
    replication(a, c, ["db", "files", "logs"]),
  );
  a.write("db", "2");
  await clock.advance(2_000);
  expect(begun).toHaveLength(2);
  expect(b.received).toEqual({ db: `1${LARGE}2`, files: "1", new: LARGE });
});

test("a connection that loses its bytes is given up within seconds", async () => {
  const { a, b, clock, world } = await twoHosts();
  world.losesBytes = true;
  a.write("db", "2");
  await clock.advance(2_000);
  world.losesBytes = false;
  await clock.advance(7_000);
  expect(b.received["db"]).toBe("12");
  expect(a.rounds.figures.failedRounds).toBe(1);
});

test("only an unusable parent causes a transfer of all content", async () => {
  const { a, b, clock } = await twoHosts();
  a.write("db", LARGE);
  await clock.advance(2_000);
  b.pool.onStep = (step) => {
    if (step === "sync db") throw new FailedPreconditionError("the pool is full");
  };
  a.write("db", "2");
  await clock.advance(20_000);
  expect(a.rounds.reports?.["db"]?.Error).toBe("the pool is full");
  expect(a.rounds.figures.sentBytes).toBeLessThan(1.1 * LARGE.length);
  b.pool.onStep = () => undefined;
  for (const { id } of b.pool.snapshots) b.pool.unusableParents.add(id);
  await clock.advance(10_000);
  expect(b.received["db"]).toBe(`1${LARGE}2`);
});

test("a primary whose first rounds after a power cut fail keeps the snapshot that the standby has", async () => {
  const { a, b, clock } = await twoHosts();
  a.write("db", LARGE);
  await clock.advance(2_000);
  a.cutPower();
  b.pool.onStep = (step) => {
    if (step === "receive db") throw new FailedPreconditionError("the pool is full");
  };
  a.write("db", "2");
  await a.start();
  await clock.advance(5_000);
  b.pool.onStep = () => undefined;
  await clock.advance(2_000);
  expect(b.received["db"]).toBe(`1${LARGE}2`);
  expect(a.rounds.figures.sentBytes).toBeLessThan(1_000);
});

test("a standby whose pool has lost its snapshots gets them again", async () => {
  const { b, clock } = await twoHosts();
  b.pool.snapshots = [];
  await clock.advance(34_000);
  expect(b.received).toEqual({ db: "1", files: "1" });
});

test("a moment names only the leases that are in force, also just after a restart", async () => {
  const { a, b, clock } = await twoHosts();
  await a.stop();
  a.unfenced.add("lease-db");
  await a.start();
  await clock.advance(1_000);
  expect(b.rounds.reports?.["db"]?.Received?.LeaseID).toBe("lease-db");
  await clock.advance(2_000);
  expect(b.rounds.reports?.["db"]?.Received).toEqual({ CopyID: "db-a" });
  expect(b.rounds.reports?.["files"]?.Received?.LeaseID).toBe("lease-files");
});

test.each([
  ["an hour", HOUR_MS, false],
  ["two days", 2 * DAY_MS, true],
])("a former primary that returns after %s catches up", async (_, awayMs, isFull) => {
  const { a, b, clock, world } = await twoHosts();
  const c = await world.addHost("c");
  a.write("db", LARGE);
  await clock.advance(2_000);
  a.write("db", "lost");
  a.pool.onStep = (step) => (step === "taken" ? a.cutPower() : undefined);
  await clock.advance(2_000);
  a.pool.onStep = () => undefined;
  b.write("db", `1${LARGE}2`);
  world.assign(replication(b, c, ["db"]));
  await clock.advance(4_000);
  clock.shiftWall(awayMs);
  await clock.advance(4_000);
  expect(b.rounds.reports?.["db"]).toEqual({ HasSnapshots: true });
  const { sentBytes } = b.rounds.figures;
  await a.start();
  world.assign(replication(b, a, ["db"]));
  await clock.advance(4_000);
  expect(a.received).toEqual({ db: `1${LARGE}2` });
  expect(b.rounds.figures.sentBytes - sentBytes > LARGE.length).toBe(isFull);
  expect(a.pool.snapshots.filter(({ key }) => key === "db")).toHaveLength(1);
});

test("a receiver refuses other primaries, other copies, bad ids and moments that it lacks", async () => {
  const { a, b, world } = await twoHosts();
  const c = await world.addHost("c");
  await a.stop();
  const { receiver } = b.rounds;
  const offer = { key: "db", copyId: "db-a", snapshotId: "next" };
  const denied = { code: "permission-denied" };
  const invalid = { code: "invalid-argument" };
  await expect(receiver.begin(c.id, { setName: "app" })).rejects.toMatchObject(denied);
  await expect(receiver.begin(a.id, { setName: "other" })).rejects.toMatchObject(denied);
  await expect(receiver.offer(c.id, offer)).rejects.toMatchObject(denied);
  for (const wrong of [{ key: "other" }, { copyId: "db-c" }])
    await expect(receiver.offer(a.id, { ...offer, ...wrong })).rejects.toMatchObject(denied);
  for (const wrong of [{ snapshotId: "../db" }, { snapshotId: "" }, { parentId: "-p" }])
    await expect(receiver.offer(a.id, { ...offer, ...wrong })).rejects.toMatchObject(invalid);
  await expect(receiver.poll(c.id, await receiver.offer(a.id, offer))).rejects.toMatchObject(
    denied,
  );
  const stale = await receiver.begin(a.id, { setName: "app" });
  const { roundId } = await receiver.begin(a.id, { setName: "app" });
  const volumes = receiver.moments[0]?.volumes ?? [];
  const commit = { setName: "app", roundId, volumes, isOrdered: false };
  await expect(receiver.commit(c.id, commit)).rejects.toMatchObject(denied);
  for (const wrong of [[], [...volumes, ...volumes]])
    await expect(receiver.commit(a.id, { ...commit, volumes: wrong })).rejects.toMatchObject(
      invalid,
    );
  await expect(receiver.commit(a.id, { ...commit, volumes: [offer] })).rejects.toThrow("lacks");
  await expect(receiver.commit(a.id, { ...commit, roundId: stale.roundId })).rejects.toThrow(
    "a later round",
  );
  await receiver.commit(a.id, commit);
});

test("only an order removes the last snapshot, and not while the volume is replicated", async () => {
  const { a, b, clock, world } = await twoHosts();
  const drop = { kind: "drop-snapshots", key: "db" } as const;
  for (const host of [a, b]) await expect(host.order(drop)).rejects.toThrow("still replicates");
  world.assign();
  clock.shiftWall(3 * DAY_MS);
  await clock.advance(MINUTE_MS);
  for (const host of [a, b]) {
    await host.stop();
    await host.start();
    await clock.advance(0);
    expect(host.rounds.reports?.["db"]?.HasSnapshots).toBe(true);
    await host.order(drop);
    expect(host.pool.snapshots.map(({ key }) => key)).toEqual(["files"]);
    expect(Object.keys(host.rounds.reports ?? {})).toEqual(["files"]);
  }
});

test("a host that shuts down sends what was written until its fence closed, in bounded time", async () => {
  const { a, b, clock } = await twoHosts();
  a.onFenceClosed = () => a.write("db", "2");
  await a.rounds.beforeShutdown();
  expect(b.received["db"]).toBe("12");
  b.isCutOff = true;
  await clock.advance(3_000);
  let hasEnded = false;
  void a.rounds.beforeShutdown().then(() => (hasEnded = true));
  await clock.advance(10_000);
  expect(hasEnded).toBe(true);
});

test("the last round of a shutdown has what was written while the fence was slow to close", async () => {
  const { a, b, clock } = await twoHosts();
  a.onFenceClosed = async () => {
    await clock.sleep(4_500, NEVER);
    a.write("db", "2");
  };
  const received = a.rounds.beforeShutdown().then(() => b.received["db"]);
  await clock.advance(5_000);
  expect(await received).toBe("12");
});

test("if the fence does not close, the last round of a shutdown follows the end of the leases", async () => {
  const { a, b, clock } = await twoHosts();
  a.onFenceClosed = () => new Promise(() => undefined);
  const received = a.rounds.beforeShutdown().then(() => b.received["db"]);
  await clock.advance(LEASE_END_MS);
  a.write("db", "2");
  await clock.advance(2_000);
  expect(await received).toBe("12");
});
