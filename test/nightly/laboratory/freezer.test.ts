import { spawn } from "node:child_process";

import { expect, onTestFinished, test } from "vitest";

import { LabCgroups } from "../../../deploy/lab/cgroups.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";

const HOST = "host1";
/** With cgroup v1, a request to freeze the host can miss a process of this loop. */
const START_PROCESSES = "while :; do /bin/true; done";
const ROUNDS = 200;

describeWithLab("a host that keeps starting processes", () => {
  test("freezes each time", async () => {
    const signal = new AbortController().signal;
    const wait = { clock: systemClock, signal, timeoutMs: patienceMs(10_000) };
    const cgroups = new LabCgroups(`skep-lab-freezer-${process.pid}`);
    cgroups.create(HOST);
    const [program, ...args] = cgroups.joinCommand(HOST);
    const loop = spawn(program, [...args, "sh", "-c", START_PROCESSES], { stdio: "ignore" });
    onTestFinished(async () => {
      cgroups.thaw(HOST);
      loop.kill("SIGKILL");
      await cgroups.remove([], wait);
    });

    for (let round = 0; round < ROUNDS; round++) {
      await systemClock.sleep(3, signal);
      await expect(cgroups.freeze(HOST, wait)).resolves.toBeUndefined();
      cgroups.thaw(HOST);
    }
    expect(cgroups.pids([HOST])).toContain(loop.pid);
  });
});
