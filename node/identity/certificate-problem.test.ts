import { expect, test } from "vitest";

import type { ClusterId, NodeId } from "../../shared/model/ids.js";
import { certificateProblem } from "./certificate-problem.js";

const DAY_MS = 24 * 3_600_000;
const node = {
  nodeId: "n1" as NodeId,
  role: "worker",
  clusterId: "c1" as ClusterId,
  validFromMs: Date.UTC(2026, 0, 1, 12, 30),
  validUntilMs: Date.UTC(2026, 3, 1, 12, 30),
} as const;

test.each([
  ["at the start of its validity", node.validFromMs, undefined],
  ["at the end of its validity", node.validUntilMs, undefined],
  [
    "the day before",
    node.validFromMs - DAY_MS,
    "the certificate of node n1 is valid from 2026-01-01 12:30 UTC on, and by this host's clock it is 2025-12-31 12:30 UTC: set the clock",
  ],
  [
    "the day after",
    node.validUntilMs + DAY_MS,
    "the certificate of node n1 expired on 2026-04-01 12:30 UTC, and by this host's clock it is 2026-04-02 12:30 UTC: managers reject it. " +
      'If the clock is right, use "docker swarm leave" here and join again; then "docker node rm n1" on a manager removes the old node',
  ],
])("%s", (_, nowMs, message) => {
  expect(certificateProblem(node, nowMs)).toBe(message);
});
