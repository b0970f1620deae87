/**
 * A start-first update whose parallelism no user has stated starts its new tasks together. The spec keeps
 * Docker's parallelism of 1, which applies if the order changes, and under a leader of an earlier release.
 */
import type { ServiceFrame, ServiceSpec } from "../docker-api/service-spec.js";
import { ORDER_KINDS, type OrderKind } from "./default-order.js";

/** Which parallelisms of the service are not stated: `update`, `rollback`, or both with a comma. */
export const DEFAULT_PARALLELISM_LABEL = "skep.default-parallelism";

export function startsTogether(frame: ServiceFrame, kind: OrderKind): boolean {
  const unstated = frame.Labels?.[DEFAULT_PARALLELISM_LABEL]?.split(",") ?? [];
  return unstated.includes(kind) && canStartTogether(frame, kind);
}

/** Marks exactly these parallelisms as not stated, where that has an effect. */
export function withDefaultParallelism(
  spec: ServiceSpec,
  unstated: readonly OrderKind[],
): ServiceSpec {
  const { [DEFAULT_PARALLELISM_LABEL]: before = "", ...others } = spec.Labels ?? {};
  const label = unstated.filter((kind) => canStartTogether(spec, kind)).join();
  if (label === before) return spec;
  const labels = label === "" ? others : { ...others, [DEFAULT_PARALLELISM_LABEL]: label };
  return { ...spec, Labels: labels };
}

export function withStatedParallelism(
  spec: ServiceSpec,
  stated: readonly OrderKind[],
): ServiceSpec {
  const unstated = ORDER_KINDS.filter(
    (kind) => startsTogether(spec, kind) && !stated.includes(kind),
  );
  return withDefaultParallelism(spec, unstated);
}

/** Tasks start together only if there is no delay, which asks for one slot after the other. */
function canStartTogether(frame: ServiceFrame, kind: OrderKind): boolean {
  const config = kind === "update" ? frame.UpdateConfig : frame.RollbackConfig;
  return config?.Order === "start-first" && config.Parallelism === 1 && (config.Delay ?? 0) === 0;
}
