/** Compares the acknowledged orders and uploads with each reading of the stored ones. */
import { isAcknowledged, judgeOrders, type Order } from "../../../deploy/demo/shop/orders.js";
import type { Evidence, Reading } from "../evidence.js";
import { STACKS } from "../site/stacks.js";
import { readItems } from "../site/stored-items.js";
import { clockOf } from "../timeline.js";
import type { Check } from "./check.js";

export const storedData: Check = {
  name: "every acknowledged order and upload is there",
  async run(site) {
    for (const stack of STACKS) await readItems(site, stack);
    const { evidence } = site;
    return evidence.readings.flatMap((reading) => lossesIn(reading, evidence));
  },
};

export function lossesIn(reading: Reading, { requests, restores }: Evidence): string[] {
  const { fromMs, items, traffic, untilMs } = reading;
  const earlierRestores = restores.filter(
    (restore) => restore.traffic === traffic && restore.fromMs < untilMs,
  );
  const wasDiscarded = ({ endedAtMs, sentAtMs }: Order): boolean =>
    earlierRestores.some((restore) => endedAtMs >= restore.backupMs && sentAtMs <= restore.untilMs);
  const due = requests[traffic].filter(
    (request) => isAcknowledged(request) && request.endedAtMs < fromMs && !wasDiscarded(request),
  );
  const { doubled, lost } = judgeOrders(due, items);
  const describe = (found: readonly string[], fate: string): string[] => {
    const times = due.filter(({ item }) => found.includes(item)).map(({ sentAtMs }) => sentAtMs);
    if (times.length === 0) return [];
    const sent = `${clockOf(Math.min(...times))} to ${clockOf(Math.max(...times))}`;
    return [`at ${clockOf(fromMs)}, ${times.length} ${traffic} from ${sent} were ${fate}`];
  };
  return [...describe(lost, "missing"), ...describe(doubled, "stored twice")];
}
