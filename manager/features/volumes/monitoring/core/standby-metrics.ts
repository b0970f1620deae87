/** The standbys of volumes as metrics. Only the leader reports them. */
import { gauge, type Metric, type Sample } from "../../../../../shared/metrics/core/metric.js";
import { STANDBY_STATES } from "../../../../../shared/model/standby/standby-words.js";
import { MemoryKey } from "../../../../leader/core/feature-memory.js";
import type { LeaderFigures } from "../../../../monitoring/metrics/core/cluster-metrics.js";
import { allVolumes } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { showStandby, type StandbyAnswers } from "../../operations/core/standbys/show-standby.js";

export const LAST_STANDBY_ANSWERS = new MemoryKey<StandbyAnswers["byNode"]>("answers of standbys");

export function standbyMetrics(
  leader: Pick<LeaderFigures, "memory" | "view"> | undefined,
  wallMs: number,
): readonly Metric[] {
  const states: Sample[] = [];
  const ages: Sample[] = [];
  const limits: Sample[] = [];
  const answers = { atMs: wallMs, byNode: leader?.memory.find(LAST_STANDBY_ANSWERS) ?? new Map() };
  for (const volume of leader ? allVolumes(leader.view) : []) {
    const standby = leader && showStandby(leader.view, volume, answers);
    if (standby === undefined) continue;
    const labels = { volume: volume.key };
    for (const state of STANDBY_STATES)
      states.push({ labels: { ...labels, state }, value: Number(state === standby.State) });
    if (standby.AgeSeconds !== undefined) ages.push({ labels, value: standby.AgeSeconds });
    limits.push({ labels, value: standby.MaxAgeSeconds });
  }
  return [
    gauge("skep_volume_standby_state", "1 for the state of a volume's standby.", states),
    gauge(
      "skep_volume_standby_age_seconds",
      "The age of a volume's standby, as the leader measures it every 10 s.",
      ages,
    ),
    gauge(
      "skep_volume_standby_max_age_seconds",
      "The age up to which a volume's standby is started without a user.",
      limits,
    ),
  ];
}
