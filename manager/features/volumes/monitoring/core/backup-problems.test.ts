// The real planners carry out the backups, and each remedy runs as it is printed.
import { beforeEach, describe, expect, test } from "vitest";

import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import { seededRandom } from "../../../../../shared/ports/random.js";
import {
  N1,
  N2,
  OperationWorld,
  type Policies,
} from "../../../../../test/backups/operation-world.js";
import { emptyDisks, start } from "../../../../../test/backups/replicated-world.js";
import { runAdvice } from "../../../../../test/setup/advice.js";
import { RepositoryError } from "../../backups/core/repository-error.js";
import { putRepository, readRepository } from "../../backups/repository.js";
import { findBackupProblems } from "./backup-problems.js";

const HOUR = 3_600;
const RETRY = 300;
const HOURLY = { schedule: "@every 1h" };

let world: OperationWorld;
beforeEach(async () => {
  world = await OperationWorld.startWithApi();
});

const findings = () =>
  findBackupProblems({ view: world.view, nowMs: world.clock.wallMs(), absentManagers: new Map() });
const keys = () => findings().map(({ kind, subject }) => `${kind}/${subject.Name}`);

async function addService(name: string, policies: Policies): Promise<void> {
  await world.addService(name, policies);
  await world.pass(1);
}

const passFullHour = () => world.pass(HOUR - ((world.clock.wallMs() / 1_000) % HOUR) + 10);

/** Runs these commands of the first finding's remedy, after which nothing may be found. */
async function expectRemedy(...commands: string[]): Promise<void> {
  const { remedy } = findings()[0]!;
  const skep = (line: string) => world.skep(line, { files: { "/password": "secret" } });
  for (const command of commands)
    await runAdvice(remedy, command, skep, { FILE: "/password", REPOSITORY: "/backups" });
  expect(findings()).toEqual([]);
}

function breakRepository(call: string): void {
  const error = new RepositoryError(new FailedPreconditionError("access denied"));
  world.ports.during(call, () => Promise.reject(error));
}

test("a missing repository is one problem, once a volume has a policy", async () => {
  await world.skep("backup setup --remove");
  await addService("cache", { c: {} });
  expect(findings()).toEqual([]);
  await addService("db", { a: HOURLY, b: HOURLY });
  await world.pass(3 * HOUR);
  expect(findings()).toMatchObject([
    { cause: "No repository is set up, so no backups are taken of a, b" },
  ]);
  world.ports.during("set-up", () =>
    world.store.update((tx) =>
      putRepository(tx, seededRandom("set-up"), "repository", readRepository(tx.view, "next")!),
    ),
  );
  await expectRemedy("backup setup");
});

test("a broken repository is the cause of each failure that it has caused", async () => {
  await addService("db", { a: HOURLY });
  await addService("files", { b: HOURLY });
  await world.skep("backup run");
  for (const call of ["upload a", "upload b", "upload state"]) breakRepository(call);
  await world.pass(5);
  await world.skep("backup run");
  breakRepository("list");
  await world.skep("backup verify b");
  const [repository, ...effects] = findings();
  expect(repository?.cause).toBe("The repository /backups could not be used: access denied");
  expect(effects.map(({ causedBy }) => causedBy)).toEqual(Array(4).fill([keys()[0]]));
  await expectRemedy("backup run @cluster a b", "backup verify b");
});

test("a scheduled backup is a problem once its retry has failed, and only for its own volume", async () => {
  await addService("db", { a: HOURLY, b: HOURLY });
  world.ports.refuse("upload b");
  await passFullHour();
  expect(world.result("b")).toBe("failed: it has failed");
  expect(findings()).toEqual([]);
  world.ports.refuse("upload b", "a file is unreadable");
  await world.pass(RETRY);
  expect(findings()).toMatchObject([
    { kind: "backup.failing", cause: "The last backup of volume b failed: a file is unreadable" },
  ]);
  await expectRemedy("backup run");
});

test("a scheduled failure right after a user's does not end the problem", async () => {
  await addService("db", { a: { schedule: "@every 1m" } });
  world.ports.refuse("upload a");
  await world.skep("backup run a");
  world.ports.refuse("upload a");
  await world.pass(60);
  expect(keys()).toEqual(["backup.failing/a"]);
});

test("the backup of the state fails", async () => {
  world.ports.refuse("upload state");
  await world.skep("backup run");
  expect(keys()).toEqual(["backup.failing/@cluster"]);
  await expectRemedy("backup run");
});

test("the volumes of a down host are its effects, and are not also overdue", async () => {
  await addService("db", { a: HOURLY, b: HOURLY });
  await world.setState("n1", "down");
  await world.pass(3 * HOUR);
  expect(findings().map(({ causedBy }) => causedBy)).toEqual([
    ["node.down/n1"],
    ["node.down/n1", "backup.failing/a"],
  ]);
  await world.setState("n1", "ready");
  await expectRemedy("backup run");
});

test("a stuck backup becomes overdue", async () => {
  await addService("db", { a: { schedule: "@daily" } });
  world.ports.hang("upload a");
  while (world.ports.awaitedCalls.length > 0) await passFullHour();
  expect(findings()).toEqual([]);
  await passFullHour();
  expect(keys()).toEqual(["backup.overdue/a"]);
  expect(findings()[0]).not.toHaveProperty("opensAfterMs");
  await expectRemedy("backup ls", "backup cancel", "backup run");
});

test("after a jump of the clock, the schedule gets time to begin the missed backup", async () => {
  await addService("db", { a: HOURLY });
  await passFullHour();
  const nowMs = world.clock.wallMs() + 3 * HOUR * 1_000;
  const [overdue] = findBackupProblems({ view: world.view, nowMs, absentManagers: new Map() });
  expect(overdue).toMatchObject({ kind: "backup.overdue", opensAfterMs: 120_000 });
});

test("a stuck backup needs only its cancellation if the next one is due", async () => {
  await addService("db", { a: HOURLY });
  world.ports.hang("upload a");
  await world.pass(3 * HOUR);
  expect(findings()[0]?.remedy).not.toContain("backup run");
  await expectRemedy("backup cancel");
});

test("a cancellation neither begins nor ends a problem", async () => {
  await addService("db", { a: HOURLY });
  const cancel = async (): Promise<void> => {
    world.ports.hang("upload a");
    await world.skep("backup run -d a");
    await world.skep("backup cancel a");
  };
  await cancel();
  await cancel();
  expect(findings()).toEqual([]);
  world.ports.refuse("upload a");
  await world.skep("backup run a");
  await cancel();
  expect(keys()).toEqual(["backup.failing/a"]);
});

test("a failed check is a problem at once, whatever happens to the host", async () => {
  await addService("db", { a: { verify: "@every 1h" } });
  world.write("bad");
  await world.skep("backup run a");
  await passFullHour();
  expect(findings()).toMatchObject([{ kind: "backup.unverified", causedBy: [] }]);
  world.write("good");
  await expectRemedy("backup run", "backup verify");
});

test("a verification without a verdict is tried once more before it is a problem", async () => {
  await addService("db", { a: { verify: "@every 1h" } });
  await world.skep("backup run a");
  world.ports.refuse("verify");
  await passFullHour();
  expect(findings()).toEqual([]);
  world.ports.refuse("verify");
  await world.pass(3 * RETRY);
  expect(keys()).toEqual(["backup.unverified/a"]);
  await expectRemedy("backup verify");
});

describe("replicated data whose content is in doubt", () => {
  const GROUP = { volumes: ["a@replicated"] };

  beforeEach(async () => {
    world = await start({ replicated: "true", dump: "dump", load: "load", schedule: "@yearly" });
    await world.run("backup", GROUP);
  });

  test("is a problem once a restore has failed midway, and not while it runs", async () => {
    let during: unknown;
    world.ports.during("overwrite", () => {
      during = findings();
      return new Promise(() => world.elect());
    });
    await world.run("restore", GROUP);
    await world.pass(10);
    expect(during).toEqual([]);
    expect(findings()).toMatchObject([
      {
        kind: "backup.failing",
        cause: "Volume a@replicated gets no backups, because its last restore is unfinished",
        remedy: expect.stringContaining("`skep backup restore a@replicated`") as string,
      },
    ]);
    await world.run("restore", GROUP);
    expect(findings()).toEqual([]);
  });

  test("is a problem if all members have started empty, before the next backup is due", async () => {
    await emptyDisks(world, N1, N2);
    expect(findings()).toMatchObject([
      { cause: expect.stringContaining("it may have started empty") as string },
    ]);
    await world.run("backup", GROUP);
    expect(findings()).toEqual([]);
  });
});
