/** The operator deploys a version that becomes ready and then fails every order. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { UNDO_MS } from "../limits.js";
import { readServer } from "../site/servers.js";
import { deployWords, SHOP } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { secondsOf } from "../timeline.js";
import { attempt } from "./attempt.js";
import { deployGood } from "./good-release.js";
import { withOutage } from "./planned-outage.js";

const DEFECT = "failing-orders";

export const lateFailure: StepKind = ({ number }) => {
  const version = `${number}-${DEFECT}`;
  return {
    title: `deploy version ${version} of shop`,
    usualS: 55,
    async run(site) {
      const { evidence } = site;
      const fromMs = Date.now();
      await withOutage(site, { refuses: ["orders"] }, async () => {
        await attempt(site, {
          words: [...deployWords(SHOP, DEFECT), "--watch"],
          variables: { VERSION: version },
          shouldFail: true,
          contradiction: () => "that version has failed every order",
        });
        // A watch has no verdict while a host is lost, and the operator then corrects the release.
        if ((await readServer(site, SHOP)).version === version)
          await deployGood(site, SHOP, `${number}-corrected`);
      });
      const failedAtMs = evidence.requests.orders
        .filter((order) => order.sentAtMs > fromMs && !isAcknowledged(order))
        .map(({ sentAtMs }) => sentAtMs);
      const span = { fromMs: Math.min(...failedAtMs), untilMs: Math.max(...failedAtMs) };
      const failingMs = span.untilMs - span.fromMs - evidence.hostFaultMs(span);
      if (failingMs > UNDO_MS)
        evidence.wrongResults.push(
          `version ${version} has failed orders for ${secondsOf(failingMs)} in which no host had a fault`,
        );
    },
  };
};
