/** After the calm, Skep must say that the site is healthy, and the hosts must agree with it. */
import { disagreements } from "../../e2e/cluster/convergence.js";
import { RECOVERY_MS } from "../limits.js";
import { HOSTS } from "../site/hosts.js";
import { nameOf } from "../site/observer.js";
import { findingsAfter } from "../site/site.js";
import type { Check } from "./check.js";

export const healthy: Check = {
  name: "the printed remedies have made the site healthy",
  async run({ evidence, lab, managers }) {
    const { Open } = await managers.read("GET /skep/v1/problems");
    return [
      ...evidence.failedRemedies,
      ...Open.map((problem) => `${nameOf(problem)} is open: ${problem.Cause}. ${problem.Remedy}`),
      // A scheduled backup may be running.
      ...(await findingsAfter(RECOVERY_MS, () => disagreements(lab, HOSTS[0]!, {}))),
    ];
  },
};
