/** Each action compares its command with the facts at once (`actions/attempt.ts`). */
import type { Check } from "./check.js";

export const commands: Check = {
  name: "what a command reported is what happened",
  run: ({ evidence }) => evidence.wrongResults,
};
