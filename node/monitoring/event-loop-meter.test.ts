import { expect, onTestFinished, test } from "vitest";

import { Measurements } from "../../shared/metrics/measurements.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { EventLoopMeter } from "./event-loop-meter.js";

test("a blocked event loop is recorded with its duration", async () => {
  const { eventLoopDelays } = new Measurements();
  const meter = new EventLoopMeter(eventLoopDelays, systemClock);
  onTestFinished(() => meter.stop());
  meter.start();
  meter.start();
  const untilMs = performance.now() + 400;
  while (performance.now() < untilMs);
  await systemClock.sleep(0, new AbortController().signal);
  const { values } = await eventLoopDelays.get();
  const [count, sum] = ["_count", "_sum"].map(
    (suffix) => values.find(({ metricName }) => metricName?.endsWith(suffix))?.value,
  );
  expect(count).toBe(1);
  expect(sum).toBeGreaterThanOrEqual(0.29);
});
