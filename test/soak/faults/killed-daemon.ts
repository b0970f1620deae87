/** `skepd` or the engine gets SIGKILL, and is started again later. */
import type { DaemonName } from "../../../deploy/lab/daemons.js";
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

export function killedDaemon(daemon: DaemonName): StepKind {
  return (choices) =>
    faultStep(choices, {
      title: `${daemon} on HOST is killed`,
      refuses: "failover",
      keepsContainers: true,
      // The session limit is 30 s, and a started daemon needs a moment to connect.
      toleratedS: daemon === "skepd" ? 25 : 0,
      problem: nodeIsDown,
      async begin({ hosts }, host) {
        await hosts.kill(host, daemon);
        return () => hosts.start(host, daemon);
      },
    });
}
