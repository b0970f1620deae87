/** The flag with which one command overrides the minimums of ready tasks. */
import type { FlagSet } from "./flag.js";
import { toggle } from "./numbers.js";

export const IGNORE_MINIMUM_FLAG = {
  "ignore-min-available": toggle("Go below the minimum of ready tasks, this time only"),
} satisfies FlagSet;
