import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { GIB } from "../../shared/core/bytes.js";
import { HOUR_NS, MINUTE_MS } from "../../shared/core/time.js";
import type { HostSummary } from "../../shared/docker-api/overview.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { ROUTER_LABELS } from "../../shared/model/settings/table/router.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { sampleProblem } from "../../test/samples/problems.js";
import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import type { KnownStatus } from "../status/read-status.js";

const DOWN = sampleProblem();
const WARNING = sampleProblem({ ID: "p2", Kind: "node.reboot", Severity: "warning" });
const SILENCED = sampleProblem({ SilencedUntil: "2026-01-03T00:00:00Z" });
const NO_ROUTE = new ErrorResponse(404, "page not found");
const ROUTES = { Routes: [{ URL: "https://shop.test" }], Routers: [{}, {}] };

let daemon: FakeDaemon;
let clock: ManualClock;

const skep = (line: string) => runSkep(line.split(" "), { socketPath: daemon.socketPath, clock });
const answer = (path: string, value: unknown) =>
  daemon.handlers.set(`GET /skep/v1/${path}`, () => value);
const setProblems = (Open: Problem[], Pending: Problem[] = []) =>
  answer("problems", { Open, Pending });
const minutesAgo = (count: number) => new Date(clock.wallMs() - count * MINUTE_MS).toISOString();

function host(Name: string, fields: Partial<HostSummary> = {}): HostSummary {
  return {
    ID: Name,
    Name,
    Role: "manager",
    Availability: "active",
    State: "ready",
    Message: "",
    Address: "",
    IsLeader: false,
    Remarks: [],
    ...fields,
  };
}

function usage(percent: number) {
  const space = { UsedBytes: percent * GIB, TotalBytes: 100 * GIB };
  return { Disk: space, Memory: space };
}

function copyOf(Name: string, Tasks = ["app.1"]) {
  return { Name, Tasks };
}

function setRouterLabels(Labels: Record<string, string>): void {
  daemon.handlers.set("GET /swarm", () => ({ Spec: { Labels } }));
}

/** A site on two hosts, without any safeguard. */
function setUpBareSite(): void {
  answer("overview/stacks", [{ Name: "shop", Running: 1, Desired: 1, URLs: [] }]);
  answer("volumes", [copyOf("shop_data")]);
  answer("webhooks", []);
  answer("routes", ROUTES);
  setRouterLabels({});
}

beforeEach(async () => {
  clock = new ManualClock();
  daemon = await FakeDaemon.start({});
  setProblems([]);
  answer("overview/hosts", []);
  answer("overview/stacks", []);
  answer("backups", { Volumes: [] });
});
afterEach(() => daemon[Symbol.asyncDispose]());

describe("skep status", () => {
  test("shows problems first, escapes what tasks printed, and breaks no command", async () => {
    const crash = sampleProblem({
      Cause: "Service shop_web keeps crashing",
      Since: minutesAgo(5),
      Effects: ["https://shop.test has no task"],
      LastLines: ["\u001B[2Jno database\rNo problems."],
      Remedy: "Correct the cause, or return to the last release with `skep rollback -p shop`.",
    });
    setProblems([crash, SILENCED], [sampleProblem({ Cause: "Service blog lacks a replica" })]);
    answer("overview/hosts", [
      host("host3", { State: "down" }),
      host("host1", { IsLeader: true, Remarks: ["a remark"], ...usage(7) }),
      host("host2", { Availability: "drain", Remarks: ["a remark"], ...usage(41) }),
    ]);
    const Release = { Number: 9, Outcome: "succeeded", RollbackOf: 7 };
    const URLs = ["https://shop.test", "https://www.shop.test"];
    answer("overview/stacks", [{ Name: "shop", Running: 3, Desired: 5, Release, URLs }]);
    answer("backups", {
      Repository: "/backups",
      Volumes: [
        { Name: "@cluster", HasPolicy: true, LastGoodAt: minutesAgo(10) },
        { Name: "shop_data", HasPolicy: true, LastGoodAt: minutesAgo(180) },
        { Name: "shop_files", HasPolicy: true },
        {
          Name: "rows",
          HasPolicy: true,
          Archive: { Spans: [{ From: minutesAgo(5), Reached: minutesAgo(2) }] },
          RestoredCopy: { ServiceName: "db-restored" },
        },
        { Name: "former", HasPolicy: false, LastGoodAt: minutesAgo(9000) },
      ],
    });
    const [screen] = (await skep("status")).stdout.split("Missing for production");
    expect(screen).toMatchInlineSnapshot(`
      "1 critical problem, apart from 1 silenced and 1 pending.

      CRITICAL: Service shop_web keeps crashing
        Problem p10000000000 began 5 minutes ago.
        - https://shop.test has no task
        | \\x1b[2Jno database\\rNo problems.
        Remedy: Correct the cause, or return to the last release with
                \`skep rollback -p shop\`.

      Silenced: Node host3 is down
      Pending: Service blog lacks a replica

      HOST   ROLE     STATE  DISK            MEMORY
      host1  leader   ready  7% of 100 GiB   7% of 100 GiB
      host2  manager  drain  41% of 100 GiB  41% of 100 GiB
      host3  manager  down   -               -
      Note: host1, host2: a remark

      STACK  TASKS  RELEASE        URL
      shop   3/5    9 (back to 7)  https://shop.test (+1)

      Backups: 4 scheduled. The least recent was taken 3 hours ago (shop_data). There
               is none yet of shop_files. The archive of rows has all commits until 2
               minutes ago. A restored copy is left in db-restored.
      "
    `);
  });

  test.each([
    ["nothing", 0, "ok", [], []],
    ["a pending condition", 0, "ok", [], [DOWN]],
    ["a silenced problem", 0, "ok", [SILENCED], []],
    ["a warning and a silenced critical problem", 2, "warning", [WARNING, SILENCED], []],
    ["a critical problem", 3, "critical", [DOWN, WARNING], []],
  ])("with %s, it exits with %d", async (_, status, State, Problems, Pending) => {
    setProblems(Problems, Pending);
    const run = await skep("status --format json");
    expect(run).toMatchObject({ status, stderr: "" });
    expect(JSON.parse(run.stdout)).toMatchObject({ State, Problems, Pending });
  });

  test("a long cause is wrapped, wherever it is listed", async () => {
    const Cause = `Service web cannot be placed: ${"no room, ".repeat(12)}and the end`;
    const open = ["p1", "p2", "p3", "p4"].map((ID) => sampleProblem({ ID, Cause }));
    setProblems([...open, { ...SILENCED, Cause }], [sampleProblem({ Cause })]);
    const { stdout } = await skep("status");
    expect(stdout.match(/and\s+the\s+end$/gm)).toHaveLength(6);
    expect(stdout).not.toMatch(/.{81}/);
  });

  test("a large cluster fits into 80 by 24, with its worst hosts and stacks", async () => {
    const names = Array.from({ length: 90 }, (_, index) => `n${index}.eu-central-1.compute.test`);
    answer("overview/hosts", [
      ...names.map((name, index) => host(name, usage(index))),
      host("worst", { State: "disconnected" }),
    ]);
    setUpBareSite();
    answer(
      "overview/stacks",
      names.map((Name, index) => ({ Name, Running: index === 50 ? 0 : 1, Desired: 1, URLs: [] })),
    );
    const { stdout } = await skep("status");
    expect(stdout.split("\n").length).toBeLessThanOrEqual(24);
    expect(stdout).not.toMatch(/.{81}/);
    expect(stdout).toMatch(/MEMORY\nworst .*\nn89\.[^]*and 86 more[^]*URL\nn50\./);
    expect((await skep("status --all")).stdout.match(/compute\.test/g)).toHaveLength(180);
  });

  test.each([
    [new ErrorResponse(503, "Missing: host2", "no-leader"), /Missing: host2[^]*lost-quorum/],
    [new ErrorResponse(503, "This is a worker", "not-a-manager"), /This is a worker/],
    [NO_ROUTE, /earlier release[^]*`skep cluster upgrade`/],
  ])("the state is unknown after %j", async (response, text) => {
    answer("problems", response);
    const { status, stdout } = await skep("status");
    expect(status).toBe(1);
    expect(stdout).toMatch(/^The state of the cluster is unknown/);
    expect(stdout).toMatch(text);
  });

  test("it gives up on a manager that hangs", async () => {
    daemon.handlers.set(
      "GET /skep/v1/problems",
      () => new Promise(() => void clock.advance(MINUTE_MS)),
    );
    const { status, stdout } = await skep("status --format json");
    expect(status).toBe(1);
    expect(JSON.parse(stdout)).toEqual({
      State: "unknown",
      Reason: expect.stringContaining("has not answered within 30 s"),
    });
  });
});

describe("what is missing for production", () => {
  const ALL = ["backups", "notifications", "address"];
  /** The tests of features check their own hints. */
  const CORE_KINDS = [...ALL, "archive"];

  async function missingKinds(): Promise<string[]> {
    const { status, stdout } = await skep("status --format json");
    const { Missing, State } = JSON.parse(stdout) as KnownStatus;
    expect({ status, State }).toEqual({ status: 0, State: "ok" });
    return Missing.map(({ Kind }) => Kind).filter((kind) => CORE_KINDS.includes(kind));
  }

  beforeEach(setUpBareSite);

  test("each hint is a line with its command", async () => {
    const { status, stdout } = await skep("status");
    expect(status).toBe(0);
    const lines = stdout.split("\n\n").at(-1)!.trimEnd().split("\n");
    expect([...lines.slice(0, 3), lines.at(-1)]).toEqual([
      "Missing for production (`skep docs production`):",
      "- Backups of volumes and secrets: see `skep docs backups`",
      "- Notifications of problems: run `skep webhook create NAME`",
      "- An address that avoids lost hosts: see `skep docs production the-address`",
    ]);
  });

  test.each([
    ["backups", "backups", { Repository: "/b", Volumes: [{ Name: "shop_data", HasPolicy: true }] }],
    ["notifications", "webhooks", [{ Events: ["node.down", "problem.opened"] }]],
    ["address", "routes", { ...ROUTES, AddressJobs: [{ ServiceName: "dns" }] }],
    ["address", "routes", { ...ROUTES, Routes: [] }],
    ["address", "routes", { ...ROUTES, Routers: [{}] }],
    ["address", "routes", new ErrorResponse(500, "broken")],
    ["notifications", "webhooks", new ErrorResponse(403, "forbidden")],
  ])("no hint for %s if the answer for %s is %j", async (kind, path, value) => {
    answer(path, value);
    expect(await missingKinds()).toEqual(ALL.filter((other) => other !== kind));
  });

  test.each([
    [ROUTER_LABELS.floatingAddresses, "10.0.0.50"],
    [ROUTER_LABELS.trustedProxies, "10.0.0.0/24"],
  ])("the setting %s counts as an address", async (label, value) => {
    setRouterLabels({ [label]: value });
    expect(await missingKinds()).toEqual(["backups", "notifications"]);
  });

  test("it names the databases whose archive is off", async () => {
    const database = { HasPolicy: true, CanArchive: true };
    const Volumes = [
      { Name: "shop_data", HasPolicy: true },
      { ...database, Name: "shop_db@replicated" },
      { ...database, Name: "blog_db@replicated", Archive: { Address: "s3:x", Spans: [] } },
    ];
    answer("backups", { Repository: "/b", Volumes });
    expect(await missingKinds()).toEqual(["archive", ...ALL.slice(1)]);
    expect((await skep("status")).stdout).toContain(
      "- An archive of shop_db: see `skep docs point-in-time`",
    );
  });

  test("a webhook that gets no problems does not count", async () => {
    answer("webhooks", [{ Events: ["deployment.failed"] }]);
    expect(await missingKinds()).toEqual(ALL);
  });

  test("a cluster without services lacks nothing", async () => {
    answer("overview/stacks", []);
    expect(await missingKinds()).toEqual([]);
    expect((await skep("status")).stdout).toMatch(/No stack is deployed\.\n$/);
  });

  test("without volumes, the state is still worth a backup", async () => {
    answer("volumes", []);
    expect((await skep("status")).stdout).toContain("- Backups of services and secrets:");
  });

  test("with a repository, it names the volumes in use that have one copy and no policy", async () => {
    const policies = [
      { Name: "rows@replicated", HasPolicy: true },
      { Name: "uploads", HasPolicy: false },
    ];
    answer("backups", { Repository: "/b", Volumes: policies });
    const inUse = ["uploads", "rows", "etcd", "etcd"].map((name) => copyOf(name));
    answer("volumes", [...inUse, copyOf("unused", [])]);
    expect((await skep("status")).stdout).toContain("- A backup policy for uploads: see");
  });
});

describe("skep problem", () => {
  beforeEach(() => {
    setProblems([SILENCED, WARNING]);
    const closed = { Subject: { Type: "node", Name: "host2" }, ClosedAt: "2026-01-01T00:05:00Z" };
    answer(
      "problems/history",
      ["c1", "c2"].map((ID) => sampleProblem({ ID, ...closed })),
    );
    daemon.handlers.set("POST /skep/v1/problems/host3/silence", () => SILENCED);
  });

  test.each([
    ["problem ls --format {{.State}}", /^silenced\nopen\n$/],
    ["problem ls --all", /^c2 +critical +closed after 5 minutes .* Node host3 is down$/m],
    ["problem inspect --format {{.ID}} p1 host2 c2", /^p10+\nc1\nc2\n$/],
    ["problem inspect --pretty c1", /and closed .*\n {2}Remedy: Start the host/],
    ["__complete problem silence h", /^host3\t\n:/],
  ])("%s", async (line, output) => {
    expect((await skep(line)).stdout).toMatch(output);
  });

  test.each([
    ["silence host3 --for 90m", 1.5],
    ["silence host3 --for 7d", 168],
    ["silence host3 --for 1d12h", 36],
    ["unsilence host3", 0],
  ])("%s asks for %d hours", async (line, hours) => {
    expect((await skep(`problem ${line}`)).status).toBe(0);
    expect(daemon.changes).toMatchObject([{ body: { For: hours * HOUR_NS } }]);
  });

  test.each([
    ["silence host3", "say how long"],
    ["silence host3 --for 0s", "must be longer than 0"],
    ["silence host3 --for soon", "must be a duration"],
    ["inspect host3", "several problems: p10000000000 (node.down), p2 (node.reboot)"],
    ["inspect host9", "problem host9 not found"],
  ])("%s is refused", async (line, message) => {
    expect((await skep(`problem ${line}`)).stderr).toContain(message);
    expect(daemon.changes).toEqual([]);
  });

  test("a manager of an earlier release gives no empty list", async () => {
    answer("problems", NO_ROUTE);
    expect((await skep("problem ls")).stderr).toContain("skep cluster upgrade");
  });
});
