// The problems of standbys, with their waiting times and their remedies.
import { expect, test } from "vitest";

import { notificationOf } from "../../manager/features/notifications/core/notification.js";
import { volumeEvents } from "../../manager/features/volumes/monitoring/core/volume-events.js";
import { write } from "../../manager/features/volumes/operations/write-step.js";
import { allOperations } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { keptName } from "../../manager/scheduling/volumes/core/model/copy-names.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { Problem, ProblemList } from "../../shared/docker-api/problem.js";
import { formatTime } from "../../shared/model/format-time.js";
import type { VolumeOperation } from "../../shared/records/volume-operation.js";
import { adviceIn } from "../setup/advice.js";
import { shop, StandbySwarm } from "../setup/standby-swarm.js";

async function openAfter({ swarm }: StandbySwarm, minutes: number): Promise<Problem[]> {
  await swarm.clock.advance(minutes * MINUTE_MS);
  const { Open } = (await swarm.api.get("/skep/v1/problems")).json as ProblemList;
  return Open.filter(({ Kind }) => /^standby|pool/.test(Kind));
}

async function watched(): Promise<StandbySwarm> {
  const world = await StandbySwarm.withStandby();
  world.swarm.keepProblems();
  return world;
}

const lateFromNow = ({ swarm }: StandbySwarm) => ({ LateSince: formatTime(swarm.clock.wallMs()) });

test("a late standby is one problem for its set, once it has stayed too old", async () => {
  await using world = await watched();
  await world.reportRounds({ ...lateFromNow(world), Error: "timed out" });
  expect(await openAfter(world, 1.25)).toEqual([]);
  expect(await openAfter(world, 0.5)).toMatchObject([
    {
      Kind: "standby.late",
      Stacks: ["shop"],
      Cause: expect.stringMatching(
        /shop_data, shop_files on n2 is more than 1m old .*: timed out$/,
      ),
    },
  ]);
  await world.reportRounds({});
  expect(await openAfter(world, 1)).toEqual([]);
});

test("a first transfer is no problem, unless it fails", async () => {
  await using world = await watched();
  await world.reportRounds("nothing");
  expect(await openAfter(world, 10)).toEqual([]);
  await world.swarm.report("n1", { Replications: { shop_data: { Error: "refused" } } });
  expect(await openAfter(world, 2)).toMatchObject([{ Kind: "standby.late" }]);
});

test("a whole copy whose lease does not come into force is a missing standby", async () => {
  await using world = await watched();
  const Received = { CopyID: world.copyId("shop_data") };
  await world.swarm.report("n2", { Replications: { shop_data: { HasSnapshots: true, Received } } });
  expect(await openAfter(world, 7)).toMatchObject([
    { Kind: "standby.missing", Cause: expect.stringContaining("lease") },
  ]);
});

test("a conversion that is refused is a problem within minutes, also beside a drained manager", async () => {
  await using world = await StandbySwarm.start();
  await world.swarm.skep("node update --availability drain manager1");
  await world.deploy(shop("x-standby: true", { db: "x-min-available: 1" }), "--detach");
  world.swarm.keepProblems();
  expect(await openAfter(world, 7)).toMatchObject([
    { Kind: "standby.missing", Cause: expect.stringContaining("needs 1 ready task") },
  ]);
});

test("a current standby is a problem if its takeover would be refused", async () => {
  await using world = await watched();
  await world.deploy(shop("x-standby: true", { db: 'restart: "no"' }), "--detach");
  expect(await openAfter(world, 7)).toMatchObject([
    { Kind: "standby.missing", Cause: expect.stringContaining("shop_db is not restarted") },
  ]);
});

test("a missing standby and a failed conversion name their causes", async () => {
  await using world = await StandbySwarm.start();
  await world.swarm.report("n1", { Pool: { Unavailable: "install btrfs-progs" } });
  await world.deploy(shop("x-standby: true"));
  world.swarm.keepProblems();
  expect(await openAfter(world, 5)).toEqual([]);
  expect(await openAfter(world, 2)).toMatchObject([
    { Kind: "standby.missing", Cause: expect.stringContaining("install btrfs-progs") },
  ]);

  const failed = {
    id: "a",
    operation: "move",
    by: "standby",
    result: "failed",
    message: "no room",
    startedAtMs: 0,
    endedAtMs: 0,
  } as const;
  await world.change("shop_data", (volume) => ({
    ...volume,
    backups: { ...volume.backups, history: [failed] },
  }));
  expect(await openAfter(world, 1)).toContainEqual(
    expect.objectContaining({
      Kind: "standby.conversion",
      Cause: expect.stringContaining("no room"),
    }),
  );
});

test.each([
  ["n1", { Room: "low" }, "warning"],
  ["n1", { Room: "full" }, "critical"],
  ["n1", { Error: "it is read-only" }, "critical"],
  ["n2", { Room: "full" }, "warning"],
] as const)("the pool of %s with %j is one problem: %s", async (host, Pool, Severity) => {
  await using world = await watched();
  await world.swarm.report(host, { Pool });
  await world.reportRounds(lateFromNow(world));
  expect(await openAfter(world, 7)).toMatchObject([{ Kind: "node.pool", Severity }]);
});

test("the remedy of a standby that is too old begins its takeover, which is announced", async () => {
  await using world = await watched();
  const { swarm } = world;
  const { store } = swarm.api;
  await world.reportRounds(lateFromNow(world));
  await swarm.clock.advance(5 * MINUTE_MS);
  await swarm.report("n1", {}, "down");
  const [problem] = await openAfter(world, 2);
  expect(problem).toMatchObject({
    Kind: "standby.waiting",
    Severity: "critical",
    Cause: expect.stringContaining("more than 5m old"),
  });
  expect((await swarm.skep("service ps --no-trunc shop_db")).stdout).toContain(
    "the standby on n2 has not taken over",
  );

  // No leader carries the operation out, so the command is interrupted while it follows.
  const interrupt = new AbortController();
  const begun = swarm.clock.duringNextSleep(() => {
    interrupt.abort();
    return Promise.resolve();
  });
  await swarm.skep(adviceIn(problem!.Remedy)[0]!.line, { interrupted: interrupt.signal });
  await begun;
  const [operation] = allOperations(store.committed);
  expect(operation).toMatchObject({ fromStandby: true });
  expect((await swarm.skep("service ps --no-trunc shop_db")).stdout).toContain(
    "on n2 is taking over",
  );

  const messages: (string | undefined)[] = [];
  store.watch(({ events }) => {
    const context = { view: store.committed } as Parameters<typeof volumeEvents>[1];
    for (const event of events.flatMap((change) => volumeEvents(change, context)))
      messages.push(notificationOf(event, store.committed)?.message);
  });
  const committed = { ...operation, parts: [], committed: { message: "it goes on", sequence: 0 } };
  await store.update((tx) => write(tx, { operation: committed as VolumeOperation }));
  expect(messages).toEqual(["A standby has taken over from a lost host: it goes on"]);
});

test("a copy that its engine has lost is not blamed on a restored state or a lost host", async () => {
  await using world = await watched();
  await world.swarm.report("n1", { Volumes: {}, VolumeDetails: {} });
  const [problem] = await openAfter(world, 2);
  expect(problem?.Kind).toBe("standby.waiting");
  expect(problem?.Cause).toContain("the engine of n1 no longer has the volume shop_data");
  expect(`${problem?.Cause} ${problem?.Remedy}`).not.toMatch(/restored state|is lost|it back/);
});

test("the kept copy of a former primary is a problem once it is back, until it is removed", async () => {
  await using world = await watched();
  const { swarm } = world;
  const id = "former12copy";
  const name = keptName("shop_data", id);
  await world.change(
    "shop_data",
    (volume) => {
      const place = { nodeId: swarm.nodeId("n2"), hostname: "n2" };
      const kept = {
        ...volume.copies[0]!,
        ...place,
        id,
        name,
        role: "kept",
        replacedAtMs: 1,
        unsentSinceMs: 0,
      } as const;
      return { ...volume, copies: [...volume.copies, kept] };
    },
    { Volumes: { [name]: "" }, VolumeDetails: { [name]: { ID: id } } },
  );
  await swarm.report("n2", {}, "down");
  expect(await openAfter(world, 1)).toEqual([]);
  await swarm.report("n2", {}, "ready");
  const [problem] = await openAfter(world, 1);
  expect(problem).toMatchObject({ Kind: "standby.unsent", Cause: expect.stringContaining(name) });

  const [look, remove, revert] = adviceIn(problem!.Remedy).map(({ line }) => line);
  expect((await swarm.skep(look!.replace("kept-shop_data.tar", "-"))).stderr).toContain(
    `cannot read ${name}`,
  );
  expect(revert).toBe("volume revert shop_data");
  world.answer = () => swarm.report("n2", { Volumes: {}, VolumeDetails: {} });
  expect(await swarm.skep(remove!)).toMatchObject({ status: 0 });
  const [recovering] = await openAfter(world, 0.1);
  expect(adviceIn(recovering!.Remedy)).toEqual([]);
  expect(await openAfter(world, 1)).toEqual([]);
});

test("an open problem has the remedy of this moment", async () => {
  await using world = await watched();
  await world.reportRounds(lateFromNow(world));
  await world.swarm.clock.advance(5 * MINUTE_MS);
  await world.swarm.report("n1", {}, "down");
  await openAfter(world, 2);
  await world.swarm.skep("node update --availability pause n2");
  expect((await openAfter(world, 0))[0]?.Remedy).toContain("--availability active n2");
});

test("a deployment that waits for the lost host of its volumes promises no standby, and is an outage", async () => {
  await using world = await StandbySwarm.start();
  const { swarm } = world;
  await world.deploy(shop());
  await swarm.skep("stack rm --detach=false shop");
  await swarm.report("n1", {}, "down");
  swarm.keepProblems();
  const plan = await world.deploy(shop("x-standby: true"), "--plan");
  expect.soft(plan.stdout).not.toContain("downtime");
  expect.soft(plan.stderr).toContain('"shop_data" has no standby, and is on n1, which is down');
  await world.deploy(shop("x-standby: true"), "--timeout 50s");
  expect((await swarm.skep("status")).stdout).toMatch(
    /^1 critical problem.*\n\nCRITICAL: Host n1 is down.*\n.*\n {2}- Service shop_db has 0 of 1/,
  );
});
