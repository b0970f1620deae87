/** A step that throws may leave its fault in place, so the other checks say little then. */
import type { Check } from "./check.js";

export const steps: Check = {
  name: "every step has run to its end",
  run: ({ evidence }) => evidence.failedSteps,
};
