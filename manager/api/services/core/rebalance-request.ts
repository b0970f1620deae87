/**
 * The store change that starts a rebalance on a user's request. The rebalancer chooses the tasks to
 * move.
 */
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { startedRebalance } from "../../../orchestration/orchestrator/core/rebalancer/rebalance-progress.js";
import type { ChangeOf } from "../../../store/core/change.js";

/**
 * A rebalance that a user has already started continues. One started by the cluster becomes the
 * user's, which allows it to use every node.
 * @param atMs wall clock of the command
 * @throws InvalidArgumentError for services that are not replicated
 */
export function planRebalanceRequest(
  service: Service,
  atMs: number,
): ChangeOf<"observe-rebalance"> {
  const { id: serviceId, frame, rebalance: current } = service;
  if (frame.Mode?.Replicated === undefined) {
    const name = serviceName(frame);
    throw new InvalidArgumentError(
      `service ${name} cannot be rebalanced: only replicated services can`,
    );
  }
  const isUnderWay = current?.state === "rebalancing" && current.by === "user";
  const rebalance = isUnderWay ? current : startedRebalance("user", atMs);
  return { kind: "observe-rebalance", serviceId, rebalance };
}
