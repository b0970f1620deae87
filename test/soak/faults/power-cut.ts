/** One host loses its power, or all do. The disks lose what was not synced. */
import { HOSTS } from "../site/hosts.js";
import type { Role } from "../site/observer.js";
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

export function powerCut(role?: Role): StepKind {
  return (choices) =>
    faultStep(choices, {
      title: "HOST loses its power",
      role,
      refuses: "failover",
      problem: nodeIsDown,
      async begin({ hosts }, host) {
        await hosts.cutPower([host]);
        return () => hosts.boot(host);
      },
    });
}

export const blackout: StepKind = (choices) =>
  faultStep(choices, {
    title: "all hosts lose their power",
    absent: () => HOSTS,
    refuses: "all",
    async begin({ hosts }) {
      await hosts.cutPower(HOSTS);
      return () => Promise.all(HOSTS.map((host) => hosts.boot(host)));
    },
  });
