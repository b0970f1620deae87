/** The metrics of a host outside a cluster: all of them are declared there, most without a value. */
import { FEATURES } from "../../node/features.js";
import { MetricRegistry } from "../../node/monitoring/metric-registry.js";
import { Monitoring } from "../../node/monitoring/monitoring.js";
import { Measurements } from "../../shared/metrics/measurements.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";

export async function emptyScrape(): Promise<string> {
  const outside = { state: "inactive", role: "none", nodeId: "", nodeAddress: "" } as const;
  const measurements = new Measurements();
  const monitoring = new Monitoring({
    membership: { node: undefined, status: () => ({ ...outside, managers: [], error: "" }) },
    features: FEATURES,
    measurements,
    clock: new ManualClock(),
    logger: silentLogger,
  });
  const { text } = await new MetricRegistry(measurements).write(await monitoring.read());
  return text;
}
