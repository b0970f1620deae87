/** The watch of a release, with the real orchestrator in simulated time. */
import { describe, expect, test } from "vitest";

import { report } from "../../../../../test/scenarios/stopped-volume.js";
import { outage, WatchWorld } from "../../../../../test/scenarios/watch-world.js";
import { requestCancellation } from "../../../../leader/operations/operation-records.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { removeHistory } from "../deployments.js";

type Steps = (shop: WatchWorld) => Promise<void>;

async function released(...commands: readonly string[]): Promise<WatchWorld> {
  const shop = await WatchWorld.start();
  await shop.deploy(...commands);
  return shop;
}

/** Fills the disk of the host that runs web, or gives it room again. */
async function setDisk(shop: WatchWorld, state: "full" | "free"): Promise<void> {
  const Disk = state === "full" ? { Full: "the disk is full" } : {};
  await report(shop.world, shop.world.taskAt("web.1").nodeId!, { Disk });
}

describe("a release fails", () => {
  test("within 40 s if its worker crashes 8 s after each start, also across an election", async () => {
    const shop = await released("update worker image=v2");
    await shop.crash("worker.1", 2);
    await shop.changeLeader();
    await shop.crash("worker.1", 1);
    const message = "worker keeps crashing: task: non-zero exit (1)";
    expect(shop.failures).toMatchObject([
      { number: 2, message, services: ["worker"], undoes: true },
    ]);
    expect(shop.watch).toMatchObject({
      State: "failed",
      Message: `${message}\nthe last line of worker\na note`,
      NextID: "undo",
    });
    // Two minutes after the change, the managers also find a stalled deployment.
    await shop.run("wait 1m", "fail worker.1", "wait 1m");
    expect(shop.notifications).toEqual([`Release 2 of shop failed, and is not undone: ${message}`]);
  });

  test("if its worker has no attempt left", async () => {
    const shop = await released("update worker image=v2 attempts=1");
    await shop.crash("worker.1", 2);
    await shop.run("wait 20s");
    expect(shop.watch.Message).toContain("allows no further attempt");
  });

  test.each([[["web.test"]], [["proxy.test"]], [["web.test", "proxy.test"]]])(
    "within 36 s if a tenth of the requests to %j fail",
    async (routes) => {
      const shop = await released("update web image=v2");
      for (const route of routes) shop.visit(route, 10);
      await shop.run("wait 36s");
      const message = `40 of 400 requests to ${routes[0]} got a server error (10%, and 0% before the release)`;
      expect(shop.failures).toMatchObject([{ message, services: ["web"] }]);
    },
  );

  test("again if the pipeline is repeated while the failed version runs", async () => {
    const shop = await released("update web image=v2");
    shop.visit("web.test", 20);
    await shop.run("wait 3m");
    await shop.deploy();
    await shop.run("wait 1m");
    expect(shop.failures).toMatchObject([{ number: 2 }, { number: 3 }]);
  });

  test("if its errors begin late", async () => {
    const shop = await released("update web image=v2");
    shop.visit("web.test", 0);
    await shop.run("wait 4m");
    shop.visit("web.test", 12);
    await shop.run("wait 50s");
    expect(shop.watch.State).toBe("failed");
  });

  test("if its errors outlast the loss of a host", async () => {
    const shop = await released("update web image=v2");
    await outage(shop, "down n1", "wait 1m");
    expect(shop.watch.State).toBe("failed");
  });

  test("if its errors outlast a full disk", async () => {
    const shop = await released("update web image=v2");
    await setDisk(shop, "full");
    await outage(shop, "wait 1m");
    await setDisk(shop, "free");
    await outage(shop, "wait 1m");
    expect(shop.watch.State).toBe("failed");
  });

  test("beside a disk that was full before it", async () => {
    const shop = await WatchWorld.start();
    await report(shop.world, "n3", { Disk: { Full: "the disk is full" } });
    await shop.run("wait 1s");
    await shop.deploy("update web image=v2");
    await outage(shop, "wait 1m");
    expect(shop.watch.State).toBe("failed");
  });

  test("under a leader that was elected just before the end", async () => {
    const shop = await released("update web image=v2 watch=1m");
    await shop.run("wait 30s");
    await outage(shop, "wait 20s");
    await shop.changeLeader();
    await outage(shop, "wait 40s");
    expect(shop.watch.State).toBe("failed");
  });

  test("only after a deployment that changes nothing has ended, even if that outlasts the watch", async () => {
    const shop = await released("update web image=v2 watch=1m");
    shop.visit("web.test", 50);
    await shop.deploy("wait 70s");
    expect(shop.failures).toEqual([]);
    await shop.run("wait 2s");
    expect(shop.failures).toMatchObject([{ number: 2, undoes: true }]);
  });

  test("without an undo if it keeps the bad worker of the release before", async () => {
    const shop = await released("update worker image=v2");
    await shop.deploy("update web image=v2");
    await shop.crash("worker.1", 3);
    expect(shop.failures).toMatchObject([{ number: 3, undoes: false }]);
    expect(shop.watch.Message).toContain("by release 2, which `skep rollback -p shop 1` undoes");
  });
});

test.each<[string, Steps]>([
  ["no traffic", (shop) => shop.run("wait 1s")],
  ["two crashes", (shop) => shop.run("fail web.1", "wait 30s", "fail web.1")],
  [
    "crashes in its first seconds",
    (shop) => shop.run("fail web.1", "wait 6s", "fail web.1", "wait 6s", "fail web.1"),
  ],
  ["tasks that exit with 0", (shop) => shop.crash("web.1", 4, "finish")],
  ["a burst of errors", (shop) => outage(shop, "wait 10s")],
  ["the errors of a single client", async (shop) => shop.visit("web.test", 90, 1)],
  ["a lost host that is noticed late", (shop) => outage(shop, "wait 28s", "down n1", "wait 5s")],
  [
    "a disk that is full for a while",
    async (shop) => {
      await setDisk(shop, "full");
      await outage(shop, "wait 45s");
      await setDisk(shop, "free");
    },
  ],
  [
    "a dependency that is not ready",
    (shop) => outage(shop, "close-port db.1", "wait 45s", "open-port db.1", "wait 10s"),
  ],
  [
    "a dependency that is scaled to zero",
    (shop) => outage(shop, "scale db 0", "wait 45s", "scale db 1"),
  ],
  ["being scaled to zero", (shop) => outage(shop, "scale web 0", "wait 45s", "scale web 1")],
  [
    "crashes that follow those of a dependency",
    async (shop) => {
      for (let crash = 0; crash < 4; crash++) await shop.run("fail db.1", "fail web.1", "wait 12s");
    },
  ],
])("a release passes despite %s", async (_, steps) => {
  const shop = await released("update web image=v2 watch=1m");
  await steps(shop);
  expect(shop.watch.State).toBe("running");
  await shop.run("wait 70s");
  expect(shop.watch).toMatchObject({
    State: "succeeded",
    Message: "Release 2 has passed its watch period.",
  });
});

test.each<[string, Steps]>([
  ["host n3 was unavailable", (shop) => outage(shop, "down n3", "wait 2m")],
  [
    "the disk of host n3 was full",
    async (shop) => {
      await report(shop.world, "n3", { Disk: { Full: "the disk is full" } });
      await outage(shop, "wait 2m");
    },
  ],
  [
    "worker, which the release did not change, was failing",
    async (shop) => {
      shop.visit("worker.test", 100);
      await outage(shop, "wait 2m");
    },
  ],
  ["another command changed the stack", (shop) => shop.run("update web image=v3")],
  [
    "release 3 has replaced it",
    (shop) => shop.deployWith({ Outcome: "detached" }, "update web image=v3"),
  ],
  ["the stack was removed", (shop) => shop.write((tx) => removeHistory(tx, "shop"))],
  ["a user cancelled it", (shop) => shop.write((tx) => requestCancellation(tx, shop.watch.ID))],
])("a watch ends without a verdict because %s", async (reason, steps) => {
  const shop = await released("update web image=v2 watch=1m", "update db image=v2 watch=1m");
  await steps(shop);
  await shop.run("wait 2s");
  expect(shop.watch).toMatchObject({
    State: "cancelled",
    Message: `The watch period of release 2 ended without a verdict, because ${reason}.`,
  });
});

test("a service is judged only for its own time", async () => {
  const shop = await released("update web image=v2 watch=1m", "update db image=v2 watch=2m");
  await shop.run("wait 1m");
  shop.visit("web.test", 50);
  await shop.crash("web.1", 5);
  expect(shop.watch.State).toBe("succeeded");
});

test("a service whose watch is off begins none", async () => {
  const shop = await released("update web image=v2 watch=off");
  expect(shop.watch.ID).toBe("watch1");
});

describe("canaries with a time", () => {
  const PROMOTED = "update web image=v2 canary=1 promote-after=1m watch=1m";
  const outcome = (shop: WatchWorld) => releasesOf(shop.world.view, "shop").at(-1)?.Outcome;

  test("promote themselves, also under a new leader, and their release is then watched", async () => {
    const shop = await released(PROMOTED);
    await shop.run("wait 30s");
    await shop.changeLeader();
    await shop.run("traffic web n1 1=200/1000 2=21/100", "wait 20s");
    expect(outcome(shop)).toBe("canaries");
    await shop.run("wait 12s");
    expect(outcome(shop)).toBe("succeeded");
    await outage(shop, "wait 36s");
    expect(outcome(shop)).toBe("failed");
  });

  test.each<[string, Steps]>([
    [
      "30 of 100 requests to revision 2 failed, and the limit is 2%",
      (shop) => shop.run("traffic web n1 1=0/900 2=30/100"),
    ],
    ["revision 2 keeps crashing: task: non-zero exit (1)", (shop) => shop.crash("web.2", 3)],
    ["they were not promoted within 2m", (shop) => shop.run("traffic web n1 2=5/5", "wait 2m")],
    [
      "100 of 100 requests",
      async (shop) => {
        // The time ends before the routers have reported to the new leader.
        await shop.run("wait 52s");
        await shop.changeLeader();
        await shop.run("wait 3s", "traffic web n1 2=100/100");
      },
    ],
  ])("abort themselves and fail their release: %s", async (reason, steps) => {
    const shop = await released(`${PROMOTED} abort-after=2m`);
    await steps(shop);
    await shop.run("wait 3s");
    expect(shop.failures).toMatchObject([{ number: 2, undoes: true }]);
    expect(shop.notifications).toEqual([
      expect.stringContaining(`web: canaries aborted: ${reason}`),
    ]);
  });

  test("that a user aborts fail no release", async () => {
    const shop = await released(PROMOTED);
    await shop.run("rollback web", "wait 3s");
    expect(shop.watch.State).toBe("cancelled");
  });
});

describe("a failed deployment notifies once", () => {
  test("with its cause and its undo", async () => {
    const shop = await WatchWorld.start();
    const end = { Outcome: "failed", Message: "web crashed", RollbackID: "undo" } as const;
    await shop.deployWith(end, "update web image=crash", "update worker image=crash");
    await shop.run("rollback web", "rollback worker", "wait 3m");
    expect(shop.notifications).toEqual([
      "Release 2 of shop failed, and the stack returns to release 1: web crashed",
    ]);
  });

  test("also if it is interrupted, which by itself is no failure", async () => {
    const shop = await WatchWorld.start();
    await shop.deployWith({ Outcome: "interrupted" }, "update web image=v2");
    await shop.deployWith({ Outcome: "interrupted" }, "update web image=crash");
    expect(shop.notifications).toEqual([expect.stringMatching(/^Release 3 .* web: update paused/)]);
  });
});
