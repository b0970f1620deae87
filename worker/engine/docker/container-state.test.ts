import { expect, test } from "vitest";

import { describeFailedCheck } from "../../../shared/model/container-health.js";
import { maskOutput } from "../../agent/output-mask.js";
import type { TaskObservation } from "../core/observation.js";
import { type ContainerInspect, hasChanged, observationOf } from "./container-state.js";
import { descriptionOf } from "./engine-description.js";

const STOPPED = {
  Running: false,
  Pid: 0,
  ExitCode: 0,
  Error: "",
  OOMKilled: false,
  FinishedAt: "",
};

function inspect(
  State: Partial<ContainerInspect["State"]> & { Status: string },
  Ports: Record<string, { HostPort: string }[] | null> = {},
): ContainerInspect {
  return { Id: "c1", State: { ...STOPPED, ...State }, NetworkSettings: { Ports } };
}

const RUNNING = { Status: "running", Running: true, Pid: 42 };

test.each<[string, ContainerInspect, TaskObservation]>([
  ["created", inspect({ Status: "created" }), { kind: "created", containerId: "c1" }],
  [
    "created, and failed to start",
    inspect({ Status: "created", ExitCode: 127, Error: "no such file" }),
    { kind: "created", containerId: "c1" },
  ],
  [
    "running without a health check",
    inspect(RUNNING),
    { kind: "running", containerId: "c1", pid: 42, health: "none", ports: [] },
  ],
  [
    "running and healthy",
    inspect({ ...RUNNING, Health: { Status: "healthy" } }),
    { kind: "running", containerId: "c1", pid: 42, health: "healthy", ports: [] },
  ],
  [
    "paused: its process still exists",
    inspect({ ...RUNNING, Status: "paused" }),
    { kind: "running", containerId: "c1", pid: 42, health: "none", ports: [] },
  ],
  [
    "running with ports, listed for IPv4 and IPv6",
    inspect(RUNNING, {
      "80/tcp": [{ HostPort: "8080" }, { HostPort: "8080" }],
      "81/tcp": [{ HostPort: "32769" }, { HostPort: "32768" }],
      "53/udp": null,
      "9/sctp": [{ HostPort: "9" }],
    }),
    {
      kind: "running",
      containerId: "c1",
      pid: 42,
      health: "none",
      ports: [
        { protocol: "tcp", targetPort: 80, publishedPort: 8080 },
        { protocol: "tcp", targetPort: 81, publishedPort: 32769 },
        { protocol: "tcp", targetPort: 81, publishedPort: 32768 },
        { protocol: "sctp", targetPort: 9, publishedPort: 9 },
      ],
    },
  ],
  [
    "exited",
    inspect({ Status: "exited", ExitCode: 3 }),
    { kind: "exited", containerId: "c1", exitCode: 3 },
  ],
  [
    "exited, which the engine calls unhealthy",
    inspect({ Status: "exited", Health: { Status: "unhealthy" } }),
    { kind: "exited", containerId: "c1", exitCode: 0 },
  ],
  [
    "killed for lack of memory",
    inspect({ Status: "exited", ExitCode: 137, OOMKilled: true }),
    {
      kind: "exited",
      containerId: "c1",
      exitCode: 137,
      reason: "killed for lack of memory (OOM)",
    },
  ],
  [
    "exited after another of its processes was killed for lack of memory",
    inspect({ Status: "exited", ExitCode: 1, OOMKilled: true }),
    { kind: "exited", containerId: "c1", exitCode: 1 },
  ],
  [
    "dead",
    inspect({ Status: "dead", ExitCode: 255, Error: "device busy" }),
    { kind: "exited", containerId: "c1", exitCode: 255, reason: "device busy" },
  ],
])("a container that is %s", (_what, inspected, expected) => {
  expect(observationOf(inspected)).toEqual(expected);
});

test("the engine's info becomes a node description with sorted plugins", () => {
  const description = descriptionOf({
    Name: "host-a",
    OSType: "linux",
    Architecture: "x86_64",
    NCPU: 4,
    MemTotal: 8e9,
    ServerVersion: "20.10.24",
    Labels: ["rack=7", "flag", "eq=a=b"],
    Plugins: { Volume: ["local"], Network: ["overlay", "bridge"], Authorization: null },
  });
  expect(description).toEqual({
    ContainerOptions: { Privileged: false, Runtimes: [], Devices: [] },
    Hostname: "host-a",
    Platform: { Architecture: "x86_64", OS: "linux" },
    Resources: { NanoCPUs: 4e9, MemoryBytes: 8e9 },
    Engine: {
      EngineVersion: "20.10.24",
      Labels: { rack: "7", flag: "", eq: "a=b" },
      Plugins: [
        { Type: "Network", Name: "bridge" },
        { Type: "Network", Name: "overlay" },
        { Type: "Volume", Name: "local" },
      ],
    },
  });
});

const LISTED: TaskObservation = {
  kind: "running",
  containerId: "c1",
  pid: 7,
  health: "none",
  ports: [],
};
const HEALTHY: TaskObservation = { ...LISTED, health: "healthy" };
const EXITED: TaskObservation = { kind: "exited", containerId: "c1", exitCode: 0 };

test.each<[string, string, TaskObservation, boolean]>([
  ["running", "Up 2 minutes", LISTED, false],
  ["running", "Up 2 minutes (healthy)", HEALTHY, false],
  ["running", "Up 2 minutes (unhealthy)", HEALTHY, true],
  ["running", "Up 1 second (health: starting)", { ...LISTED, health: "starting" }, false],
  ["running", "Up 9 seconds (healthy)", { ...LISTED, health: "starting" }, true],
  ["paused", "Up 2 minutes (Paused)", HEALTHY, false],
  ["exited", "Exited (0) 2 seconds ago", HEALTHY, true],
  ["exited", "Exited (0) 2 seconds ago", EXITED, false],
  ["dead", "Dead", EXITED, false],
  ["running", "Up 1 second", EXITED, true],
  ["created", "Created", { kind: "created", containerId: "c1" }, false],
  ["running", "Up 1 second", { kind: "created", containerId: "c1" }, true],
])(
  "a container listed as %s, %s, is compared with its last observation",
  (State, Status, seen, changed) => {
    expect(hasChanged(seen, { State, Status })).toBe(changed);
  },
);

function reportedOutput(observed: TaskObservation): string | undefined {
  if (observed.kind !== "running") return undefined;
  const check = observed.failedCheck!;
  return describeFailedCheck(check.exitCode, maskOutput(check.output, check.variables, undefined));
}

test.each([
  ["no\n  database\n", "no database"],
  ["", "the check ended with status 1 and printed nothing"],
  [`first ${"é".repeat(300)}`, `…${"é".repeat(300)}`],
])("the output of a health check becomes one short line (%#)", (Output, line) => {
  const Health = { Status: "unhealthy", Log: [{ ExitCode: 1, Output }] };
  expect(reportedOutput(observationOf(inspect({ ...RUNNING, Health })))).toBe(line);
});

test.each([
  ["a password", "refused: first-s3cret", "refused: ${PW}"],
  ["one at the cut", `first-s3cret ${"x".repeat(290)}`, `\${PW} ${"x".repeat(290)}`],
  ["one with two spaces", "refused: correct  horse", "refused: ${PHRASE}"],
  ["one that only a URL has", "no redis://:inline@cache", "no redis://:(hidden)@cache"],
  ["a variable in a URL", "no redis://:first-s3cret@cache", "no redis://:${PW}@cache"],
  ["a word, but no longer one", "/run/postgresql: no postgres", "/run/postgresql: no ${ROLE}"],
])("the output of a health check hides %s", (_what, Output, healthOutput) => {
  const Health = { Status: "unhealthy", Log: [{ ExitCode: 1, Output }] };
  const Env = ["PW=first-s3cret", "PHRASE=correct  horse", "ROLE=postgres"];
  const observed = observationOf({ ...inspect({ ...RUNNING, Health }), Config: { Env } });
  expect(reportedOutput(observed)).toBe(healthOutput);
});

test("a very long variable does not keep a failed check from being observed", () => {
  const Health = { Status: "unhealthy", Log: [{ ExitCode: 1, Output: "refused" }] };
  const Env = ["PW=first-s3cret", `BUNDLE=${"Ab1".repeat(40_000)}`];
  const observed = observationOf({ ...inspect({ ...RUNNING, Health }), Config: { Env } });
  expect(reportedOutput(observed)).toBe("refused");
});

test.each([
  { Entrypoint: ["serve", "--requirepass"], Cmd: ["s3cret"] },
  { Cmd: null, Healthcheck: { Test: ["CMD-SHELL", "ping --pass s3cret"] } },
])("the output of a health check hides the password in %j", (Config) => {
  const Health = { Status: "unhealthy", Log: [{ ExitCode: 1, Output: "bad s3cret" }] };
  const observed = observationOf({ ...inspect({ ...RUNNING, Health }), Config });
  expect(reportedOutput(observed)).toBe("bad (hidden)");
});
