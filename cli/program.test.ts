// The program from the user's point of view: help, versions, error messages and exit codes.
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { dockerSwarm } from "../test/samples/docker-swarm.js";
import { ErrorResponse, FakeDaemon } from "../test/setup/fake-daemon.js";
import { runSkep, type SkepOptions, type SkepRun } from "../test/setup/run-skep.js";
import { SleepingClock } from "../test/setup/sleeping-clock.js";
import { RESTORING_COMMANDS } from "./help/restoring.js";

let daemon: FakeDaemon;
beforeAll(async () => {
  daemon = await FakeDaemon.start({
    ...dockerSwarm(0),
    "DELETE /services/web": () => undefined,
    "DELETE /services/nope": () => new ErrorResponse(404, "service nope not found"),
    "DELETE /services/busy": () =>
      new ErrorResponse(400, "rpc error: code = FailedPrecondition desc = service busy is in use"),
    "DELETE /services/away": () =>
      new ErrorResponse(503, 'Use "docker swarm init" or "docker swarm join" and try again.'),
    "POST /skep/v1/nodes/one/drain": () => undefined,
    "POST /skep/v1/nodes/two/drain": () => undefined,
    "POST /nodes/m1nager0000000000000000aa/update": () => undefined,
    "POST /nodes/w10ker000000000000000000c/update": () => undefined,
  });
});
afterAll(async () => {
  await daemon[Symbol.asyncDispose]();
});

function skep(line: string, options: Partial<SkepOptions> = {}): Promise<SkepRun> {
  return runSkep(line === "" ? [] : line.split(" "), { socketPath: daemon.socketPath, ...options });
}

describe("help", () => {
  test.each(["", "--help", "-h", "help"])("skep %s lists the commands", async (line) => {
    const { status, stdout } = await skep(line);
    expect(status).toBe(0);
    expect(stdout).toMatch(/^Usage: {2}skep \[OPTIONS\] COMMAND\n/);
    expect(stdout).toMatch(/\nCommands:\n Set up\n {2}cluster up [^]*\n {2}deploy +Build/);
    expect(stdout).toMatch(/Management Commands:\n[^]*\n Hosts\n {2}cluster +Set up/);
    expect(stdout).toMatch(/-H, --host string/);
  });

  test("a terminal gets only the commands that a site needs, and the way to the others", async () => {
    const { stdout } = await skep("--help", { columns: 80 });
    expect(stdout).toMatch(/\n {2}backup restore +Get[^]*Run 'skep help all' for the other/);
    expect(stdout).not.toContain("Management Commands");
    expect(stdout.split("\n").filter((line) => line.length > 80)).toEqual([]);
    expect(await skep("help all", { columns: 80 })).toEqual(await skep("--help"));
  });

  test.each(RESTORING_COMMANDS)(
    "$command says which command restores what",
    async ({ command }) => {
      const { stdout } = await skep(`${command} --help`);
      expect(stdout).toMatch(/`skep docs restore`\):\n {2}skep backup restore +a volume/);
    },
  );

  test.each(["service", "service --help", "service -h", "help service"])(
    "skep %s lists its verbs",
    async (line) => {
      const { status, stdout } = await skep(line);
      expect([status, stdout.split("\n").slice(0, 6)]).toEqual([
        0,
        [
          "Usage:  skep service COMMAND",
          "",
          "Manage services",
          "",
          "Examples:",
          expect.stringMatching(/^ {2}# \S/),
        ],
      ]);
      expect(stdout).toMatch(/\nCommands:\n {2}abort +\S/);
    },
  );

  test.each(["service rm --help", "service remove -h", "help service rm"])(
    "skep %s prints its usage",
    async (line) => {
      expect((await skep(line)).stdout).toBe(
        "Usage:  skep service rm SERVICE [SERVICE...]\n\nRemove one or more services\n\n" +
          "It removes no named volume, but a volume that no service uses gets no more\nbackups.\n\n" +
          "Examples:\n  # Remove two services; their volumes stay\n  skep service rm web report\n\n" +
          "Aliases:\n  skep service rm, skep service remove\n",
      );
    },
  );

  test("flags are wrapped to the terminal", async () => {
    const { stdout } = await skep("service create --help", { columns: 60 });
    expect(stdout).toContain("  -d, --detach                             Exit immediately\n");
    expect(Math.max(...stdout.split("\n").map((line) => line.length))).toBeLessThanOrEqual(80);
  });
});

test.each(["--version", "-v"])("skep %s", async (line) => {
  const { status, stdout } = await skep(line);
  expect(status).toBe(0);
  expect(stdout).toMatch(/^Skep version \d+\.\d+\.\d+\n$/);
});

describe("a usage error prints one line with a hint to stderr", () => {
  test.each([
    ["nonsense", 1, "unknown command: skep nonsense (see 'skep --help')"],
    ["service nonsense", 1, "unknown command: skep service nonsense (see 'skep service --help')"],
    ["up", 1, "unknown command: skep up (did you mean 'skep deploy'?)"],
    ["down", 1, "unknown command: skep down (did you mean 'skep stack rm STACK'?)"],
    ["health", 1, "unknown command: skep health (did you mean 'skep status'?)"],
    ["nodes", 1, "unknown command: skep nodes (did you mean 'skep node'?)"],
    ["constructor", 1, "unknown command: skep constructor (see 'skep --help')"],
    [
      "service scael",
      1,
      "unknown command: skep service scael (did you mean 'skep service scale'?)",
    ],
    [
      "cluster status",
      1,
      "unknown command: skep cluster status (did you mean 'skep cluster check'?)",
    ],
    ["deploy --dry-run", 125, "unknown flag: --dry-run; did you mean --plan? (see"],
    ["service create --replica 2 x", 125, "unknown flag: --replica; did you mean --replicas? (see"],
    ["service update --format json web", 1, "--format needs --plan"],
    ["service rm busy", 1, "Error response from daemon: service busy is in use"],
    ["--bogus", 125, "unknown flag: --bogus (see 'skep --help')"],
    ["service ls --bogus", 125, "unknown flag: --bogus (see 'skep service ls --help')"],
    [
      "service create --replicas=-1 x",
      125,
      'invalid argument "-1" for "--replicas" flag: must be a whole number of 0 or more (see \'skep service create --help\')',
    ],
    [
      "service create",
      1,
      "'skep service create' requires at least 1 argument (see 'skep service create --help')",
    ],
    ["deploy a b", 1, "'skep deploy' requires at most 1 argument (see 'skep deploy --help')"],
    ["service ls x", 1, "'skep service ls' accepts no arguments (see 'skep service ls --help')"],
    [
      "service update",
      1,
      "'skep service update' requires 1 argument (see 'skep service update --help')",
    ],
    ["service scale web", 1, "invalid scale specifier 'web' (must be SERVICE=REPLICAS)"],
    [
      "service scale web=-1",
      1,
      "web: invalid replicas value -1: must be a whole number of 0 or more",
    ],
    [
      "service scale agent=2",
      1,
      "agent: scale can only be used with replicated or replicated-job mode",
    ],
    [
      "service create --mode foo x",
      1,
      "unknown mode: foo (use replicated, global, replicated-job or global-job)",
    ],
    [
      "service create --mode global --replicas 2 x",
      1,
      "replicas can only be used with replicated or replicated-job mode",
    ],
    [
      "service create --mode global-job --update-delay 1s x",
      1,
      "update and rollback configuration is not supported for jobs",
    ],
    [
      "service create --no-healthcheck --health-cmd x y",
      1,
      "--no-healthcheck conflicts with --health-* options",
    ],
    ["service create --env-file none x", 1, "cannot read none: no such file"],
    ["service update --rollback --force web", 1, "other flags may not be combined with --rollback"],
    [
      "service update --generic-resource-rm gpu web",
      1,
      "could not find generic-resource `gpu` to remove it",
    ],
    ["service update --replicas 2 agent", 1, "replicas can only be used with replicated mode"],
    [
      "service inspect --pretty --format x web",
      1,
      "--format is incompatible with human friendly format",
    ],
    ["service ls --format {{.Nope}}", 1, 'template parsing error: no field "Nope" (there are: ID,'],
    ["service inspect -f {{.Spec.Nope}} web", 1, 'template parsing error: no field "Nope"'],
    ["service ls --filter x", 125, 'invalid argument "x" for "-f, --filter" flag: bad format'],
    // With the docker command line, the user may reach Docker's own Swarm.
    [
      "service rm away",
      1,
      'Error response from daemon: Use "skep swarm init" or "skep swarm join" and try again.',
    ],
    ["swarm join-token boss", 1, "unknown role boss (must be worker or manager)"],
    ["swarm update", 1, "nothing to change (see 'skep swarm update --help')"],
    ["node update --label-rm x self", 1, "Error response from daemon"],
    ["completion tcsh", 1, "no completion for tcsh (supported: bash, zsh, fish)"],
    ["-H ftp://x service ls", 1, 'invalid host address "ftp://x"'],
    ["-H unix:// service ls", 1, 'missing path in host address "unix://"'],
    [
      "-H tcp://127.0.0.1:1 service ls",
      1,
      'Cannot connect to skepd at tcp://127.0.0.1:1. Is skepd running? (start it with "skepd", or set another address with --host)',
    ],
  ])("skep %s", async (line, expectedStatus, message) => {
    const { status, stderr } = await skep(line);
    expect(status).toBe(expectedStatus);
    expect(stderr.startsWith(message), stderr).toBe(true);
    expect(stderr.trimEnd()).not.toContain("\n");
  });
});

describe("the daemon's address", () => {
  test.each([
    [
      "-H wins",
      "-H unix:///a service ls",
      { SKEP_HOST: "unix:///b", DOCKER_HOST: "unix:///c" },
      "/a",
    ],
    ["then SKEP_HOST", "service ls", { SKEP_HOST: "unix:///b", DOCKER_HOST: "unix:///c" }, "/b"],
    ["then DOCKER_HOST", "service ls", { SKEP_HOST: "", DOCKER_HOST: "unix:///c" }, "/c"],
    ["then the default socket", "service ls", { SKEP_HOST: "" }, "/run/skep/skep.sock"],
  ])("%s", async (_name, line, env, path) => {
    const { stderr } = await skep(line, { env, clock: new SleepingClock() });
    expect(stderr).toContain(`Cannot connect to skepd at unix://${path}.`);
  });
});

describe("a failure for one argument does not stop the others", () => {
  const advice = "Run 'skep service ls' to see which exist.\n";

  test("services to remove", async () => {
    expect(await skep("service rm nope web nope")).toEqual({
      status: 1,
      stdout: "web\n",
      stderr: "Error response from daemon: service nope not found\n".repeat(2) + advice,
    });
  });

  test("services to inspect", async () => {
    const { status, stdout, stderr } = await skep("service inspect -f {{.ID}} nope web");
    expect([status, stdout, stderr]).toEqual([
      1,
      "webid00000000000000000000\n",
      `no such service: nope\n${advice}`,
    ]);
  });

  test("services to list tasks of", async () => {
    const { status, stdout, stderr } = await skep("service ps -q nope agent");
    expect([status, stdout.split("\n").length - 1, stderr]).toEqual([
      1,
      2,
      `no such service: nope\n${advice}`,
    ]);
  });
});

describe("nodes", () => {
  test("a role change to the current role sends no update", async () => {
    const before = daemon.changes.length;
    const { stdout } = await skep("node promote m1nager0000000000000000aa");
    expect(stdout).toBe("Node m1nager0000000000000000aa is already a manager.\n");
    expect(daemon.changes.length).toBe(before);
  });

  test("a role change sends an update", async () => {
    const { stdout } = await skep("node promote w10ker000000000000000000c");
    expect(stdout).toBe("Node w10ker000000000000000000c promoted to a manager in the swarm.\n");
    expect(daemon.changes.at(-1)).toMatchObject({
      query: { version: "7" },
      body: { Role: "manager", Availability: "drain" },
    });
  });

  test("drain sends the deadline", async () => {
    const { stdout } = await skep("node drain --deadline 1m30s one two");
    expect(stdout).toBe("one\ntwo\n");
    expect(daemon.changes.slice(-2)).toMatchObject([
      { path: "/skep/v1/nodes/one/drain", body: { Within: 90e9 } },
      { path: "/skep/v1/nodes/two/drain", body: { Within: 90e9 } },
    ]);
  });

  test("labels are added, then removed", async () => {
    const { stdout } = await skep(
      "node update --label-add a=b --label-add c --label-rm ssd --availability pause m1nager0000000000000000aa",
    );
    expect(stdout).toBe("m1nager0000000000000000aa\n");
    expect(daemon.changes.at(-1)?.body).toMatchObject({
      Availability: "pause",
      Role: "manager",
      Labels: { rack: "r1", a: "b", c: "" },
    });
  });
});

test("requests use the API version from the environment", async () => {
  await skep("service ls -q", { env: { DOCKER_API_VERSION: "1.41" } });
  expect(daemon.requests.at(-1)?.path).toBe("/services");
});

test("Ctrl-C aborts a pending request", async () => {
  const interruption = new AbortController();
  await using silent = await FakeDaemon.start({
    "GET /services": () => {
      interruption.abort(new Error("interrupted"));
      return new Promise(() => undefined);
    },
  });
  const run = await runSkep(["service", "ls"], {
    socketPath: silent.socketPath,
    interrupted: interruption.signal,
  });
  expect(run).toEqual({ status: 130, stdout: "", stderr: "" });
});
