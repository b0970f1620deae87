/** The load of an autoscaled service and its last changes in `skep service explain`. */
import type { ServiceExplanation } from "../../../shared/docker-api/plan-and-explain.js";
import { describeAutoscaling } from "../../../shared/features/autoscaling/core/load-text.js";
import { utcTime } from "../../../shared/model/schedule-text.js";
import { COMPACT_TABLE } from "../../output/plan-page.js";
import { renderTable } from "../../output/table.js";

const CHANGE_HEADINGS = ["SCALED", "REPLICAS", "REASON"];

export function autoscalingLines({ Autoscaling: status }: ServiceExplanation): string[] {
  if (status === undefined) return [];
  const summary = [...describeAutoscaling(status), ""];
  if (status.Changes.length === 0) return summary;
  const rows = status.Changes.map(({ At, From, Reason, To }) => [
    utcTime(Date.parse(At)),
    `${From} to ${To}`,
    Reason,
  ]);
  return [...summary, renderTable([CHANGE_HEADINGS, ...rows], COMPACT_TABLE)];
}
