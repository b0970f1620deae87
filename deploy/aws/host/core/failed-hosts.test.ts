import { expect, test } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import { type Host, idOf, situationOf, volume } from "../../../../test/aws/situations.js";
import { instanceToReplace } from "./failed-hosts.js";
import { TroubleTimer } from "./situation.js";

const DOWN = { isDown: true, waitedMs: 5 * MINUTE_MS };
const DATA = { volumes: [volume("data")] };

test.each<[state: string, host: Host, outcome: "replaced" | "kept"]>([
  ["works", { waitedMs: HOUR_MS }, "kept"],
  ["has been down for five minutes", DOWN, "replaced"],
  ["may be rebooting", { ...DOWN, waitedMs: 4 * MINUTE_MS }, "kept"],
  ["was drained for maintenance", { ...DOWN, isDrained: true }, "kept"],
  ["is on standby", { ...DOWN, state: "other" }, "kept"],
  ["may still be installing Skep", { node: "absent", waitedMs: 19 * MINUTE_MS }, "kept"],
  ["has never joined", { node: "absent", waitedMs: 20 * MINUTE_MS }, "replaced"],
  ["is in a group that awaits another replacement", { ...DOWN, group: { size: 3 } }, "kept"],
  ["has volumes, which its group retains", { ...DOWN, ...DATA }, "replaced"],
  ["has volumes that would be lost", { ...DOWN, ...DATA, group: { retains: false } }, "kept"],
])("a host that %s", (_state, host, outcome) => {
  const chosen = instanceToReplace(situationOf([host, {}]));
  expect(chosen?.id).toBe(outcome === "replaced" ? idOf(0) : undefined);
});

test("the time of a trouble starts again after a recovery, and with another trouble", () => {
  const timer = new TroubleTimer();
  const waited = (["down", "down", undefined, "down", "leaving", "leaving"] as const).map(
    (trouble, round) => timer.observe(new Map(trouble && [["a", trouble]]), round * 10).get("a"),
  );
  expect(waited).toEqual([0, 10, undefined, 0, 0, 10]);
});
