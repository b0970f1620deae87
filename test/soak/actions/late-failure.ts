/** The operator deploys a version that becomes ready and then fails every order. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { UNDO_MS } from "../limits.js";
import { readServer } from "../site/servers.js";
import { deployWords, SHOP } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { secondsOf } from "../timeline.js";
import { attempt, withOutage } from "./attempt.js";
import { deployGood } from "./good-release.js";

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
          mayFailWith: /./,
          contradiction: () => "that version has failed every order",
        });
        // A watch has no verdict while a host is lost, and the operator then corrects the release.
        if ((await readServer(site, SHOP)).version === version)
          await deployGood(site, SHOP, `${number}-corrected`);
      });
      if (evidence.hadFaultSince(fromMs)) return;
      const failedAtMs = evidence.requests.orders
        .filter((order) => order.sentAtMs > fromMs && !isAcknowledged(order))
        .map(({ sentAtMs }) => sentAtMs);
      const failingMs = Math.max(...failedAtMs) - Math.min(...failedAtMs);
      if (failingMs > UNDO_MS)
        evidence.wrongResults.push(`version ${version} failed orders for ${secondsOf(failingMs)}`);
    },
  };
};
