/** Compares the acknowledged requests with each reading of the stored items. */
import { isAcknowledged, judgeOrders } from "../../../deploy/demo/shop/orders.js";
import { type Evidence, type Reading, wasDiscarded } from "../evidence.js";
import { STACKS } from "../site/stacks.js";
import { readItems } from "../site/stored-items.js";
import { clockOf } from "../timeline.js";
import type { Check } from "./check.js";
import { atRiskIn } from "./takeovers.js";

export const storedData: Check = {
  name: "every acknowledged write is there",
  async run(site) {
    for (const stack of STACKS) await readItems(site, stack);
    const { evidence } = site;
    return evidence.readings.flatMap((reading) => lossesIn(reading, evidence));
  },
};

export function lossesIn(reading: Reading, evidence: Evidence): string[] {
  const { requests, restores, takeovers } = evidence;
  const { fromMs, items, traffic, untilMs } = reading;
  const atRisk = new Set(
    takeovers
      .filter(({ atMs }) => atMs < untilMs)
      .flatMap((takeover) => atRiskIn(takeover, evidence)),
  );
  const due = requests[traffic]
    .filter((request) => isAcknowledged(request) && request.endedAtMs < fromMs)
    .filter((request) => !wasDiscarded(request, reading, restores) && !atRisk.has(request));
  const { doubled, lost } = judgeOrders(due, items);
  const describe = (found: readonly string[], fate: string): string[] => {
    const times = due.filter(({ item }) => found.includes(item)).map(({ sentAtMs }) => sentAtMs);
    if (times.length === 0) return [];
    const sent = `${clockOf(Math.min(...times))} to ${clockOf(Math.max(...times))}`;
    return [`at ${clockOf(fromMs)}, ${times.length} ${traffic} from ${sent} were ${fate}`];
  };
  return [...describe(lost, "missing"), ...describe(doubled, "stored twice")];
}
