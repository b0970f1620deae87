/** A daemon that is back soon must not cost its host the tasks, which have kept running. */
import type { Check } from "./check.js";

export const shortFaults: Check = {
  name: "no short outage of a daemon made its node down",
  run: ({ evidence }) => evidence.overreactions,
};
