/** `skepd` or the engine gets SIGKILL, and is started again later. */
import type { DaemonName } from "../../../deploy/lab/daemons.js";
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

/** The session limit is 30 s, and a started daemon needs a moment to connect. */
export const SKEPD_TOLERATED_S = 25;

export function killedDaemon(daemon: DaemonName): StepKind {
  return (choices) =>
    faultStep(choices, {
      title: `${daemon} on HOST is killed`,
      refuses: "failover",
      keepsContainers: true,
      // An engine without live restore ends its containers when it starts.
      tasks: daemon === "skepd" ? "go on" : "restart",
      stopsSkepd: daemon === "skepd",
      toleratedS: daemon === "skepd" ? SKEPD_TOLERATED_S : 0,
      problem: nodeIsDown,
      async begin({ hosts }, host) {
        await hosts.kill(host, daemon);
        return () => hosts.start(host, daemon);
      },
    });
}
