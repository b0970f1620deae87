import { expect, test } from "vitest";

import { DAY_MS } from "../../../../../shared/core/time.js";
import { ManualClock } from "../../../../../shared/ports/manual-clock.js";
import { createNode } from "../../../../../test/store/samples.js";
import { createMemoryStore } from "../../../../store/memory-store.js";
import { findDueReboots } from "./due-reboots.js";

test.each([
  [6.9, "ready", []],
  [7, "ready", ["`skep cluster reboot host1`"]],
  [7, "down", []],
] as const)("after %f days, a host that is %s needs %j", async (days, state, commands) => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const description = { Hostname: "host1", RebootDueSince: "1970-01-01T00:00:00.000Z" };
  await store.update((tx) => {
    tx.apply(createNode("host1", { description, status: { state, message: "", address: "" } }));
    tx.apply(createNode("host2"));
  });
  const findings = findDueReboots({ view: store.committed, nowMs: days * DAY_MS });
  expect(findings.map(({ remedy }) => /`.*?`/.exec(remedy)?.[0])).toEqual(commands);
});
