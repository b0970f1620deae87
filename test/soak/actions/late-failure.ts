/** The operator deploys a version that becomes ready and then fails every order. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { type Evidence, without } from "../evidence.js";
import { UNDO_MS } from "../limits.js";
import { readServer } from "../site/servers.js";
import { deployWords, SHOP } from "../site/stacks.js";
import type { StepKind } from "../step.js";
import { secondsOf } from "../timeline.js";
import { attempt } from "./attempt.js";
import { correctRelease } from "./good-release.js";
import { withOutage } from "./planned-outage.js";

const DEFECT = "failing-orders";

export const lateFailure: StepKind = ({ number }) => {
  const version = `${number}-${DEFECT}`;
  return {
    title: `deploy version ${version} of shop`,
    usualS: 55,
    async run(site) {
      const fromMs = Date.now();
      const breach = await withOutage(site, { refuses: ["orders"] }, async () => {
        await attempt(site, {
          words: [...deployWords(SHOP, DEFECT), "--watch"],
          variables: { VERSION: version },
          shouldFail: true,
          contradiction: () => "that version has failed every order",
        });
        if ((await readServer(site, SHOP)).version !== version)
          return slowUndo(site.evidence, fromMs);
        // A watch has no verdict while a host is lost, and the operator then corrects the release.
        const isExcused = site.evidence.hadHostFaultSince(fromMs);
        await correctRelease(site, SHOP, number);
        return isExcused ? undefined : "was not undone, without a fault";
      });
      if (breach !== undefined) site.evidence.wrongResults.push(`version ${version} ${breach}`);
    },
  };
};

/** Errors during the fault of a host do not count against a release, so the time begins again after each. */
function slowUndo({ faults, requests }: Evidence, fromMs: number): string | undefined {
  const failedAtMs = requests.orders
    .filter((order) => order.sentAtMs > fromMs && !isAcknowledged(order))
    .map(({ sentAtMs }) => sentAtMs);
  const failing = { fromMs: Math.min(...failedAtMs), untilMs: Math.max(...failedAtMs) };
  const quiet = faults
    .filter(({ hosts }) => hosts.length > 0)
    .reduce((rest, fault) => without(rest, fault), [failing]);
  const slow = quiet.find((span) => span.untilMs - span.fromMs > UNDO_MS);
  return (
    slow &&
    `has failed orders for ${secondsOf(slow.untilMs - slow.fromMs)} in which no host had a fault`
  );
}
