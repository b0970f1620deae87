import { expect, test } from "vitest";

import type { ScheduleStatus } from "../docker-api/service-spec.js";
import { nextRunText, utcTime } from "./schedule-text.js";

test.each([
  ["completed", "next run when the routers change"],
  ["failed", "to be retried"],
])("an address job whose run has %s shows %j", (State, text) => {
  const status = { Schedule: "@routers", Runs: [{ State }] } as ScheduleStatus;
  expect(nextRunText(status, utcTime)).toBe(text);
});
