import { expect, test } from "vitest";

import type { ClusterEvent } from "../../../monitoring/events/core/cluster-event.js";
import { selects } from "./event-filter.js";

const attributes = { name: "web", object: "service", by: "alice" };
const audit: ClusterEvent = { type: "audit", action: "update", id: "s1", attributes, atMs: 1 };

test.each([
  [{}, true],
  [{ type: ["audit"] }, true],
  [{ type: ["audit"], service: ["web"] }, true],
  [{ type: ["audit"], service: ["db"] }, false],
  // Programs that follow an object have its own events already.
  [{ service: ["web"] }, false],
  [{ label: ["name=web"] }, false],
  [{ type: ["service"] }, false],
])("%j selects an entry of the audit log: %s", (filters, expected) => {
  expect(selects(new Map(Object.entries(filters)), audit)).toBe(expected);
});
