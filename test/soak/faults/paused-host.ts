/** All processes of a host stand still. Its kernel still accepts connections, which then hang. */
import type { StepKind } from "../step.js";
import { faultStep, nodeIsDown } from "./fault.js";

export const pausedHost: StepKind = (choices) =>
  faultStep(choices, {
    title: "HOST is paused",
    refuses: "some",
    hidesContainers: true,
    problem: nodeIsDown,
    async begin({ lab }, host) {
      await lab.pause(host);
      return () => lab.resume(host);
    },
  });
