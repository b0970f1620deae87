import * as fc from "fast-check";
import { expect, test } from "vitest";

import { CANARY_LABELS } from "../../../../shared/model/canary.js";
import type { Counts } from "../../../../shared/model/traffic.js";
import { judgeCanaries, type Verdict } from "./judge-canaries.js";
import { NO_REQUESTS } from "./sum-traffic.js";

function judge(
  limit: number | undefined,
  all: Counts,
  recent = NO_REQUESTS.recent,
): Verdict["kind"] {
  const Labels = limit === undefined ? {} : { [CANARY_LABELS.maxErrors]: String(limit) };
  const traffic = new Map([[2, { ...all, latencies: [], recent }]]);
  return judgeCanaries({ frame: { Labels }, revision: 2 }, traffic).kind;
}

test.each([
  [5, 0, 3, "none"],
  [5, 19, 19, "none"],
  [5, 0, 20, "passing"],
  [5, 1, 20, "passing"],
  // The manual has these thresholds.
  [5, 3, 20, "none"],
  [5, 4, 20, "failing"],
  [5, 11, 100, "none"],
  [5, 12, 100, "failing"],
  [5, 70, 1_000, "none"],
  [5, 71, 1_000, "failing"],
  [0, 1, 1_000_000, "failing"],
  [undefined, 1_000, 1_000, "none"],
])(
  "with a limit of %s percent, %i errors in %i requests are %s",
  (limit, errors, requests, kind) => {
    expect(judge(limit, { errors, requests })).toBe(kind);
  },
);

test("the last minute needs enough requests of its own", () => {
  const all = { errors: 20, requests: 100_000 };
  expect(judge(5, all, { errors: 19, requests: 19 })).toBe("passing");
  expect(judge(5, all, { errors: 20, requests: 20 })).toBe("failing");
});

test("canaries within their limit never fail, and one more error never saves them", async () => {
  const counts = fc
    .integer({ min: 1, max: 100_000 })
    .chain((requests) =>
      fc.record({ requests: fc.constant(requests), errors: fc.nat(requests - 1) }),
    );
  await fc.assert(
    fc.property(fc.nat(100), counts, (limit, { errors, requests }) => {
      if (judge(limit, { errors, requests }) !== "failing") return;
      expect(errors * 100).toBeGreaterThan(limit * requests);
      expect(judge(limit, { errors: errors + 1, requests })).toBe("failing");
    }),
    { examples: [[0, { errors: 0, requests: 20 }]] },
  );
});
