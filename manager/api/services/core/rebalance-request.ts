/**
 * The store change that starts a rebalance on a user's request. The rebalancer chooses the tasks to
 * move.
 */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { startedRebalance } from "../../../orchestration/orchestrator/core/rebalancer/rebalance-progress.js";
import type { ChangeOf } from "../../../store/core/change.js";

/**
 * A rebalance that a user has already started continues. One started by the cluster becomes the
 * user's, which allows it to use every node.
 * @param atMs wall clock of the command
 * @throws InvalidArgumentError for services that are not replicated
 * @throws FailedPreconditionError during a hold at canaries, which only a user ends
 */
export function planRebalanceRequest(
  service: Service,
  atMs: number,
): ChangeOf<"observe-rebalance"> {
  const { id: serviceId, frame, rebalance: current } = service;
  const name = serviceName(frame);
  if (frame.Mode?.Replicated === undefined || service.schedule !== undefined) {
    throw new InvalidArgumentError(
      `service ${name} cannot be rebalanced: only replicated services can`,
    );
  }
  if (canaryRevision(service) !== undefined) {
    throw new FailedPreconditionError(
      `service ${name} cannot be rebalanced while its update holds at its canaries: run \`skep service promote ${name}\` or \`skep service abort ${name}\``,
    );
  }
  const isUnderWay = current?.state === "rebalancing" && current.by === "user";
  const rebalance = isUnderWay ? current : startedRebalance("user", atMs);
  return { kind: "observe-rebalance", serviceId, rebalance };
}
