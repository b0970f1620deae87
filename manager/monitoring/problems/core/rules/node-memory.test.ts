// Each remedy runs as it is printed.
import { beforeEach, expect, test } from "vitest";

import { runAdvice } from "../../../../../test/setup/advice.js";
import { SimulatedSwarm } from "../../../../../test/setup/simulated-swarm.js";
import { findMemoryKills } from "./node-memory.js";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  return () => swarm[Symbol.asyncDispose]();
});

const findings = () =>
  findMemoryKills({ view: swarm.api.store.committed, nowMs: 0, absentManagers: new Map() });

test.each([
  ["--replicas 2", "host", "because n1, n2 ran out of memory", "service scale web=0"],
  ["--mode global", "host", "because n1, n2 ran out of memory", "service update --force"],
  [
    "--limit-memory 64M",
    "task",
    "limit of 64 MiB, on n1, n2",
    "service update --limit-memory 128M",
  ],
] as const)("kills of a service with %s are one problem", async (flags, Limit, cause, command) => {
  await swarm.skep(`service create --no-resolve-image --name web ${flags} registry.test/web`);
  const kill = { ServiceID: (await swarm.service("web")).ID, Revision: 1, Limit };
  for (const host of ["n1", "n2"]) await swarm.report(host, { Protection: { Kills: [kill] } });
  expect(findings().map(({ subject }) => subject)).toEqual([{ Type: "service", Name: "web" }]);
  expect(findings()[0]!.cause).toContain(cause);
  await runAdvice(findings()[0]!.remedy, command, (line) => swarm.skep(line));
  expect(findings()).toEqual([]);
});

test("a kill without a service is a problem of its node", async () => {
  await swarm.report("n1", { Protection: { Kills: [{ Limit: "host" }] } });
  expect(findings().map(({ subject }) => subject)).toEqual([{ Type: "node", Name: "n1" }]);
});
