/** A host loses its network, and keeps running. */
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

export const cutLink: StepKind = (choices) =>
  faultStep(choices, {
    title: "the link of HOST is cut",
    refuses: "failover",
    hidesContainers: true,
    problem: nodeIsDown,
    async begin({ lab }, host) {
      await lab.cut(host);
      return () => lab.mend(host);
    },
  });
