/** The load of an autoscaled service in words, for reasons of changes, lists and the dashboard. */
import type { AutoscalingStatus, LoadReading } from "../../../docker-api/autoscaling-status.js";

/** The number of tasks that these readings keep at their targets. It need not be whole. */
export function neededTasks(readings: readonly LoadReading[]): number {
  return Math.max(0, ...readings.map(({ Target, Total }) => Total / Target));
}

/** @returns the load as a share of what the replicas should carry, such as `85%` */
export function loadPercentage({
  Load,
  Replicas,
}: Pick<AutoscalingStatus, "Load" | "Replicas">): string | undefined {
  if (Load.length === 0 || Replicas === 0) return undefined;
  return `${Math.round((100 * neededTasks(Load)) / Replicas)}%`;
}

/** @returns whole sentences: the bounds, the load, and why the service has its number of replicas */
export function describeAutoscaling(status: AutoscalingStatus): string[] {
  const { Load, Max, Min, Replicas, Reason } = status;
  return [
    `The service scales from ${Min} to ${Max} replicas, and has ${Replicas}: ${Reason}.`,
    ...Load.map((reading) => `Its load is ${describeReading(reading, Replicas)}.`),
  ];
}

/** @returns a phrase such as `12 requests in flight per task (target 4)` */
export function describeReading({ Kind, Target, Total }: LoadReading, tasks: number): string {
  const perTask = Total / Math.max(1, tasks);
  switch (Kind) {
    case "cpu":
      return `${Math.round(perTask)}% CPU per task (target ${Target}%)`;
    case "requests":
      return `${rounded(perTask)} requests in flight per task (target ${Target})`;
    case "cmd":
      return `${rounded(Total)} by the command, or ${rounded(perTask)} per task (target ${Target})`;
  }
}

function rounded(value: number): number {
  return value >= 100 ? Math.round(value) : Math.round(value * 10) / 10;
}
