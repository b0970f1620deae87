// The commands for routes and routers, and the waits for routes, against a fake daemon.
import { describe, expect, test } from "vitest";

import type { RouteList, RouterStatus, RouteStatus } from "../../shared/docker-api/routes.js";
import { DEFAULT_ROUTER_IMAGE } from "../../shared/model/router.js";
import { ROUTER_LABELS } from "../../shared/model/settings/table/router.js";
import { FakeDaemon, type RequestHandler } from "../../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import { SleepingClock } from "../../test/setup/sleeping-clock.js";

const ROUTES = "GET /skep/v1/routes";
const TAKEN = "port 80 is in use by nginx (pid 12)";
const ROOT = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";
const FILES = {
  "roots.pem": ROOT,
  "both.pem": `${ROOT}-----BEGIN PRIVATE KEY-----\n`,
  "empty.pem": "",
  "/app/compose.yml": "services: { web: { image: web, x-route: shop.test:80 } }",
};

function route(State: RouteStatus["State"], more: Partial<RouteStatus> = {}): RouteStatus {
  const service = { ServiceID: "s1", ServiceName: "shop_web", Target: ":80", Tasks: ["web.1"] };
  const Certificate = { Source: "local" } as const;
  return { URL: "https://shop.test", ...service, Certificate, State, Problems: [], ...more };
}

function router(Hostname: string, State: RouterStatus["State"]): RouterStatus {
  return {
    NodeID: `id-${Hostname}`,
    Hostname,
    State,
    ...(State === "failing" && { Problem: TAKEN }),
  };
}

function service(Spec: object = {}): object {
  const common = { Name: "shop_web", Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} };
  return { ID: "s1", Version: { Index: 3 }, Spec: { ...common, ...Spec }, Endpoint: {} };
}

const TASK = { ID: "t1", ServiceID: "s1", Slot: 1, NodeID: "n1", DesiredState: "running" };
const CLUSTER: Record<string, RequestHandler> = {
  "GET /info": () => ({ Swarm: { ControlAvailable: true } }),
  "GET /nodes": () => [{ ID: "n1", Status: { State: "ready" } }],
  "GET /tasks": () => [{ ...TASK, Status: { State: "running" } }],
  "GET /services/s1": () => service(),
  "POST /services/create": () => ({ ID: "s1" }),
  "POST /services/s1/update": () => ({}),
  "POST /swarm/update": () => undefined,
};

interface Run extends SkepRun {
  /** The labels in the last request that changed something. */
  readonly labels: unknown;
  readonly polls: number;
  readonly tookMs: number;
}

/** @param lists the answers about routes, of which the last one repeats */
async function skep(line: string, lists: RouteList[], handlers: typeof CLUSTER = {}): Promise<Run> {
  let polls = 0;
  await using daemon = await FakeDaemon.start({
    ...CLUSTER,
    ...(lists.length > 0 && { [ROUTES]: () => lists[polls++] ?? lists.at(-1) }),
    ...handlers,
  });
  const clock = new SleepingClock();
  const startMs = clock.nowMs();
  const { socketPath } = daemon;
  const run = await runSkep(line.split(" "), { socketPath, clock, files: FILES });
  const labels = (daemon.changes.at(-1)?.body as { Labels?: unknown } | undefined)?.Labels;
  return { ...run, labels, polls, tookMs: clock.nowMs() - startMs };
}

const READY = { Routes: [route("ready")], Routers: [router("a", "ready")] };
const STARTING = { Routes: [route("pending")], Routers: [] };
const CREATE = "service create --no-resolve-image --route shop.test:80";

describe("the flags of services", () => {
  const labelled = (routes: string): typeof CLUSTER => ({
    "GET /services/web": () => service({ Labels: { a: "b", "skep.route": routes } }),
  });

  test("write the label", async () => {
    const { labels } = await skep(`${CREATE} --route a.test/x:81,strip -l a=b -d web`, []);
    expect(labels).toEqual({ a: "b", "skep.route": "shop.test:80 a.test/x:81,strip" });
  });

  test.each([
    ["--route-add A.test:9/x/", "a.test:1 A.test:9/x/"],
    ["--route-add b.test:3", "a.test:1 a.test/x:2,strip b.test:3"],
    ["--route-rm Ａ.Test.", "a.test/x:2,strip"],
    ["--route-rm a.test", "a.test/x:2,strip"],
    ["--route-rm https://a.test/x/", "a.test:1"],
    ["--route-rm a.test:1 --route-rm a.test/x", undefined],
  ])("%s leaves %s", async (flags, left) => {
    const run = await skep(
      `service update -d ${flags} web`,
      [],
      labelled("a.test:1 a.test/x:2,strip"),
    );
    expect(run.labels).toEqual({ a: "b", "skep.route": left });
  });

  test.each([
    ["--route-rm b.test", 1, "the service has no route b.test (it has a.test)"],
    ["--route-add b.test:1 --route-add b.test:2", 1, "there are two routes for b.test"],
    ["--route-add b.test", 125, '"--route-add" flag: it needs the port on which the tasks listen'],
  ])("%s is refused", async (flags, status, message) => {
    const run = await skep(`service update -d ${flags} web`, [], labelled("a.test:1"));
    expect(run).toMatchObject({ status, labels: undefined });
    expect(run.stderr).toContain(message);
  });

  test("are shown by `service inspect --pretty`", async () => {
    const handlers = {
      ...labelled("a.test:1 b.test,redirect=https://a.test"),
      "GET /networks": () => [],
    };
    expect((await skep("service inspect --pretty web", [], handlers)).stdout).toContain(
      "Routes:\n https://a.test -> :1\n https://b.test -> https://a.test\n",
    );
  });
});

describe("the wait for routes", () => {
  test("ends when the service's own routes are ready", async () => {
    const other = route("pending", { ServiceID: "s2", ServiceName: "other" });
    const run = await skep(`${CREATE} web`, [
      STARTING,
      { ...READY, Routes: [other, route("ready")] },
    ]);
    expect(run).toMatchObject({ status: 0, stderr: "", polls: 2 });
    expect(run.stdout).toMatch(/certificates\nshop_web is routed at https:\/\/shop.test\n$/);
  });

  test("leaves the output of --quiet to the id", async () => {
    expect((await skep(`${CREATE} -q web`, [STARTING, READY])).stdout).toBe("s1\n");
  });

  test("is left out for a service without routes", async () => {
    expect(await skep("service create --no-resolve-image web", [READY])).toMatchObject({
      status: 0,
      polls: 0,
    });
  });

  test("follows an update", async () => {
    const run = await skep("service update --route-add shop.test:80 s1", [READY]);
    expect(run.stdout).toContain("shop_web is routed at https://shop.test\n");
  });

  test("fails at once if every router fails", async () => {
    const run = await skep(`${CREATE} web`, [{ ...STARTING, Routers: [router("a", "failing")] }]);
    expect(run).toMatchObject({ status: 1, polls: 1 });
    expect(run.stderr).toBe(`no router is ready\nrouter on a: ${TAKEN}\n`);
  });

  test("only warns of a failing router if another one gets ready", async () => {
    const lists = (["pending", "ready"] as const).map((state) => ({
      Routes: [route(state)],
      Routers: [router("a", "failing"), router("b", state)],
    }));
    const stderr = `WARNING: router on a: ${TAKEN}\n`;
    expect(await skep(`${CREATE} web`, lists)).toMatchObject({ status: 0, stderr });
  });

  test.each([
    ["failing", 0],
    ["pending", 1],
  ] as const)("warns of a %s route after %i minutes", async (state, minutes) => {
    const Routes = [route(state, { Problems: ["the name has no address"] })];
    const run = await skep(`${CREATE} web`, [{ ...READY, Routes }]);
    const stderr = `WARNING: https://shop.test is ${state}: the name has no address\n`;
    expect(run).toMatchObject({ status: 0, stderr });
    expect(Math.floor(run.tookMs / 60_000)).toBe(minutes);
  });

  test.each([
    ["this release", { Problems: ["x", "its directives"], Refusals: ["its directives"] }],
    ["0.3.0", { Problems: ["x", "Caddy refuses its directives"] }],
  ])("fails if a manager of %s says that Caddy refuses the route", async (_, status) => {
    const run = await skep(`${CREATE} web`, [{ ...READY, Routes: [route("failing", status)] }]);
    expect(run).toMatchObject({ status: 1, stderr: `https://shop.test: ${status.Problems[1]}\n` });
  });
});

describe("the lists", () => {
  const until = (days: number): RouteStatus["Certificate"] => {
    const NotAfter = new Date(new SleepingClock().wallMs() + days * 86_400_000).toISOString();
    return { Source: "acme", NotAfter };
  };
  const list = {
    Routes: [
      route("pending"),
      route("ready", { URL: "https://a.test", Certificate: until(10) }),
      route("failing", { URL: "https://b.test", Certificate: until(-1), Problems: ["x", "y"] }),
    ],
    Routers: [router("b", "failing"), router("a", "ready")],
  };
  const cells = ({ stdout }: SkepRun): string[] =>
    stdout
      .trimEnd()
      .split("\n")
      .map((line) => line.trimEnd().replaceAll(/ {2,}/g, " | "));

  test("`route ls` has certificates and problems", async () => {
    const run = await skep("route ls", [list]);
    expect(cells(run)).toEqual([
      "URL | SERVICE | TARGET | TASKS | CERTIFICATE | STATE | PROBLEMS",
      "https://a.test | shop_web | :80 | 1 | acme, 10 days left | ready",
      "https://b.test | shop_web | :80 | 1 | acme, expired | failing | x; y",
      "https://shop.test | shop_web | :80 | 1 | local, none yet | pending",
    ]);
    expect(run.stderr).toBe(`WARNING: router on b: ${TAKEN}\n`);
  });

  test.each([
    ["route ls -q", ["https://a.test", "https://b.test", "https://shop.test"]],
    ["route ls --format {{.State}}", ["ready", "failing", "pending"]],
    ["router ls -q", ["id-a", "id-b"]],
    [
      "router ls",
      [
        "NODE ID | HOSTNAME | STATE | HEALTH | PUBLIC ADDRESSES | PROBLEM",
        "id-a | a | ready",
        `id-b | b | failing | ${TAKEN}`,
      ],
    ],
  ])("`%s`", async (line, rows) => {
    expect(cells(await skep(line, [list]))).toEqual(rows);
  });

  test("`router ls` shows what was applied, but not in formats for scripts", async () => {
    const [Addresses, AppliedAt] = [["192.0.2.1"], "2027-01-01T00:00:00Z"];
    const applied: RouteList = {
      Routes: [],
      Routers: [{ ...router("a", "ready"), Health: "unhealthy", HealthReason: "why", Addresses }],
      AddressJobs: [
        {
          ServiceID: "1",
          ServiceName: "dns",
          State: "waiting",
          Wanted: [],
          Applied: Addresses,
          AppliedAt,
          Problems: [],
        },
      ],
    };
    expect(cells(await skep("router ls", [applied])).slice(1)).toEqual([
      "id-a | a | ready | unhealthy | 192.0.2.1 | why",
      "",
      "ADDRESS JOB | STATE | LAST APPLIED | AT | PROBLEMS",
      "dns | waiting | 192.0.2.1 | 2027-01-01 00:00:00 UTC",
    ]);
    for (const flag of ["-q", "--format {{.ID}}"])
      expect(cells(await skep(`router ls ${flag}`, [applied]))).toEqual(["id-a"]);
  });

  test("`route ca` prints the root, or says when there will be one", async () => {
    expect((await skep("route ca", [{ ...list, LocalRoot: ROOT }])).stdout).toBe(ROOT);
    expect((await skep("route ca", [list])).stderr).toContain("has no CA of its own yet");
  });

  test.each(["route ls", "router update --image x"])("`%s` knows an older daemon", async (line) => {
    const stderr = "this manager has no routes yet: update its skepd\n";
    expect(await skep(line, [])).toMatchObject({ status: 1, stderr });
  });
});

describe("the settings of routers", () => {
  const Labels = {
    own: "1",
    [ROUTER_LABELS.constraints]: "a==1\nb==2",
    [ROUTER_LABELS.acmeEmail]: "a@b.test",
  };
  const swarm = { "GET /swarm": () => ({ Version: { Index: 1 }, Spec: { Labels } }) };

  test("are shown with their defaults", async () => {
    expect(JSON.parse((await skep("router inspect", [], swarm)).stdout)).toMatchObject({
      image: DEFAULT_ROUTER_IMAGE,
      constraints: ["a==1", "b==2"],
    });
  });

  test("change before the first route", async () => {
    const lists = "--constraint-rm a==1 --constraint-add c==3 --trusted-proxy-add 10.0.0.0/8";
    const line = `router update ${lists} --acme-email= --acme-roots roots.pem --acme-check off`;
    expect((await skep(line, [READY], swarm)).labels).toEqual({
      own: "1",
      [ROUTER_LABELS.constraints]: "b==2\nc==3",
      [ROUTER_LABELS.trustedProxies]: "10.0.0.0/8",
      [ROUTER_LABELS.acmeRoots]: ROOT,
      [ROUTER_LABELS.acmeCheck]: "off",
    });
  });

  test.each([
    ["--constraint-rm c==3", 'there is no constraint "c==3"'],
    ["--acme-check maybe", "must be on or off"],
    ["--acme-roots both.pem", "both.pem must have certificates as PEM, and no private key"],
    ["--acme-roots empty.pem", "empty.pem must have certificates"],
    ["--detach", "nothing to change"],
  ])("%s is refused", async (flags, message) => {
    const run = await skep(`router update ${flags}`, [READY], swarm);
    expect([run.stderr, run.labels]).toEqual([expect.stringContaining(message), undefined]);
  });

  test.each([
    ["--image other", 1],
    ["--image other --detach", 0],
    ["--acme-check off", 0],
  ])("%s ends with %i if the leader's later update pauses", async (flags, status) => {
    let reads = 0;
    const UpdateStatus = { State: "paused", Message: "a task failed" };
    const changed = { ...service({ TaskTemplate: { ForceUpdate: 1 } }), UpdateStatus };
    const run = await skep(`router update ${flags}`, [READY], {
      ...swarm,
      "GET /services/skep-router": () => service(),
      "GET /services/s1": () => (reads++ < 15 ? service() : changed),
    });
    expect(run.status).toBe(status);
  });
});
