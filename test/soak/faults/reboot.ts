/** A host shuts down in order and boots, although nobody has drained it. */
import type { StepKind } from "../step.js";
import { faultStep } from "./fault.js";

export const reboot: StepKind = (choices) =>
  faultStep(choices, {
    title: "HOST is shut down",
    refuses: "failover",
    tasks: "shut down",
    async begin({ hosts }, host) {
      await hosts.shutDown(host);
      return () => hosts.boot(host);
    },
  });
