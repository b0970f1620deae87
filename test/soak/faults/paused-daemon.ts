/** `skepd` or the engine hangs, while the containers of its host go on. */
import type { DaemonName } from "../../../deploy/lab/daemons.js";
import { sendSignal } from "../../../deploy/provision/processes.mjs";
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

export function pausedDaemon(daemon: DaemonName): StepKind {
  return (choices) =>
    faultStep(choices, {
      title: `${daemon} on HOST is paused`,
      refuses: "failover",
      keepsContainers: true,
      stopsSkepd: daemon === "skepd",
      // The engine limit is 10 s, and counts from the last answer.
      toleratedS: daemon === "dockerd" ? 6 : 0,
      problem: nodeIsDown,
      begin({ lab }, host) {
        const pid = lab.daemonsOf(host).pidOf(daemon);
        if (pid === undefined) throw new Error(`${daemon} on ${host} is not running`);
        sendSignal(pid, "SIGSTOP");
        return Promise.resolve(() => sendSignal(pid, "SIGCONT"));
      },
    });
}
