/** The rounds of a host as metrics. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { gauge, type Metric, oneSample } from "../../../shared/metrics/core/metric.js";
import type { StandbyFigures } from "../../../shared/model/standby/standby-figures.js";

export function standbyMetrics(figures: StandbyFigures | undefined): readonly Metric[] {
  const ages = figures?.ages ?? [];
  return [
    gauge(
      "skep_standby_age_seconds",
      "Age of the standby that this host has of a volume.",
      ages.map(({ ageMs, key }) => ({ value: ageMs / SECOND_MS, labels: { volume: key } })),
    ),
    {
      name: "skep_standby_sent_bytes_total",
      help: "Bytes of snapshots that this host has sent to other hosts.",
      type: "counter",
      samples: oneSample(figures?.sentBytes),
    },
    {
      name: "skep_standby_failed_rounds_total",
      help: "Attempts of this host to update a standby that have failed.",
      type: "counter",
      samples: oneSample(figures?.failedRounds),
    },
  ];
}
