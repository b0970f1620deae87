/** Runs the readiness probes of a task that is a plain process, with its user, variables and directory. */
import { spawn } from "node:child_process";
import { once } from "node:events";

import { childController } from "../../../shared/async/signals.js";
import type { Clock } from "../../../shared/ports/clock.js";
import {
  commandEnded,
  commandTimedOut,
  type Mask,
  OUTPUT_LENGTH_KEPT,
} from "../core/probe-failure.js";
import type { Prober } from "../engine.js";
import { HOST_ADDRESS, probePort } from "../port-probe.js";
import { type TaskFolder, WORK_DIR } from "./task-folder.js";
import { readEnvironment } from "./task-variables.js";
import { RESET_OOM_SCORE } from "./wrapper.js";

/** The task's user may have no access to the folders above its own. */
const IN_DIRECTORY = `${RESET_OOM_SCORE}; cd -P "$0" && exec "$@" 2>&1`;

export function processProber(folder: TaskFolder, clock: Clock, mask: Mask): Prober {
  return async (probe, timeoutMs, signal) => {
    if (probe.kind !== "command")
      return await probePort(probe, { address: HOST_ADDRESS, clock, timeoutMs }, signal);
    const task = await folder.readTask();
    const env = task && (await readEnvironment(task));
    if (task === undefined || env === undefined)
      return { reason: "command", detail: "its directory is gone" };
    const { dir = WORK_DIR } = task.plan;
    const child = spawn("/bin/sh", ["-c", IN_DIRECTORY, dir, ...probe.command], {
      cwd: folder.path,
      env,
      detached: true,
      stdio: ["ignore", "pipe", "ignore"],
      ...task.owner,
    });
    await once(child, "spawn");
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-OUTPUT_LENGTH_KEPT);
    });
    using limit = childController(signal);
    const timer = clock.after(timeoutMs, () => limit.abort());
    try {
      const [code, killedBy] = (await once(child, "close", { signal: limit.signal })) as [
        number | null,
        string,
      ];
      probe.onOutput?.(output);
      return commandEnded(probe, code ?? killedBy, output, mask);
    } catch (error) {
      if (!limit.signal.aborted) throw error;
      killGroup(child.pid as number);
      child.stdout.destroy();
      signal.throwIfAborted();
      return commandTimedOut(probe, timeoutMs);
    } finally {
      timer.cancel();
    }
  };
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
