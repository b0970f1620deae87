// The limits of time of a set-up. This file runs alone, so it has no other tests.
import { afterAll, beforeAll, expect, test } from "vitest";

import { PrivateSystem } from "../../e2e/private-system.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { describeIf } from "../../setup/requirements.js";
import { expectLatency } from "../../setup/tier.js";

const LOGINS = ["admin@host1", "admin@host2", "admin@host3"];
const UP_MS_MAX = 60_000;
/** On an idle core. */
const HELP_MS_MAX = 150;
const HELP_RUNS = 9;
const TIMED_HELP =
  "from=$(date +%s%N); skep --help >/dev/null; echo $((($(date +%s%N) - from) / 1000000))";

describeIf("on three fresh hosts", PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle, () => {
  let hosts: SshHosts;

  beforeAll(async () => {
    hosts = await SshHosts.start(3);
  });
  afterAll(() => hosts[Symbol.asyncDispose]());

  test("skep cluster up gives three ready managers within a minute", async () => {
    const startedMs = performance.now();
    await hosts.skep.output(SshHosts.line("up", ...LOGINS));
    const tookMs = performance.now() - startedMs;
    console.log(`three managers were ready after ${(tookMs / 1000).toFixed(1)} s`);
    const list = ["node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}"];
    expect(await hosts.skep.output(list)).toMatch(/^(Ready (Leader|Reachable)\n?){3}$/);
    expectLatency(tookMs, UP_MS_MAX);
  });

  test(`skep --help of the Debian package takes less than ${HELP_MS_MAX} ms`, async () => {
    const times: number[] = [];
    for (let run = 0; run < HELP_RUNS; run++)
      times.push(Number(await hosts.on("host1", TIMED_HELP)));
    expect(Math.min(...times)).toBeLessThan(HELP_MS_MAX);
  });
});
