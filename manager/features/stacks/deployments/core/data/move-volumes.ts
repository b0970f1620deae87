/**
 * Takes volumes along with their services. The move runs under the former specs, and waits before its commit. One
 * command then writes the new specs and lets it go on. So the services stop once, and a move that fails changes nothing.
 */
import type { VolumeMove } from "../../../../../../shared/docker-api/stack-plan.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import type { Move } from "../../../../../../shared/records/volume-operation.js";
import { type ChangeStep, fail, firstStep } from "../../../../../leader/operations/core/step.js";
import { blockingOperationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { nounOf } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import { failureOfMove, runningMove } from "../../../../drain/core/moves.js";
import { volumeOf } from "../../../../volumes/operations/core/copies.js";
import { initialFields } from "../../../../volumes/operations/core/request.js";
import {
  type DeploymentStep,
  type DeploymentWrites,
  type StageInput,
  waitAtMost,
  waitForOperation,
} from "../deployment-step.js";
import { untilMigrated } from "../live-tasks.js";
import { type StagedService, stagedServices } from "../stage.js";

/** @param write the step that writes the service's spec */
export function withVolumes(
  input: StageInput,
  service: StagedService,
  write: ChangeStep<DeploymentWrites>,
): DeploymentStep {
  const { plan, state, view } = input;
  const planned = plan.volumeMoves?.find(({ Services }) => Services.includes(service.name));
  if (planned === undefined) return write;
  const staged = stagedServices(plan.stages).filter(({ name }) => planned.Services.includes(name));
  // An unchanged service leaves the move to the turn of the service that causes it.
  if (service.write === "keep" && staged.some((other) => other.write !== "keep")) return write;
  const begun = state.moves?.find(({ key }) => planned.Volumes.includes(key));
  if (begun === undefined) return beginMove(input, planned);
  const awaited = runningMove(view, begun);
  if (awaited?.awaitedBy === undefined) return write;
  const { awaitedBy: _deployment, ...running } = awaited;
  if (running.stop?.isSealed !== true)
    return waitForOperation(
      input,
      `moving ${planned.Volumes.join(", ")} to ${planned.To}`,
      running,
    );
  const sharers = staged.filter(
    ({ name, write }, index) =>
      write !== "keep" &&
      name !== service.name &&
      staged.findIndex((other) => other.name === name) === index,
  );
  return {
    ...write,
    data: { sharers, releasedMove: running },
    state: {
      ...write.state,
      held: [...(write.state?.held ?? []), ...sharers.map(({ name }) => name)],
    },
  };
}

function beginMove(
  input: StageInput,
  { From, Services, To, ToNodeID, Volumes }: VolumeMove,
): DeploymentStep {
  const { operation, state } = input;
  const waiting =
    firstStep(Services, (name) => untilMigrated(input, name)) ?? untilFree(input, Volumes);
  if (waiting !== undefined) return waiting;
  const [key = ""] = Volumes;
  const move: Move = {
    operation: "move",
    by: "user",
    named: [key],
    volumes: [...Volumes],
    nodeId: ToNodeID as NodeId,
    mayStop: true,
    awaitedBy: operation.ID,
    ...initialFields(input),
  };
  return {
    kind: "change",
    name: `move ${key}`,
    data: { begun: move },
    state: { moves: [...(state.moves ?? []), { id: move.id, key, to: To }] },
    log: [{ Text: `Moving volume ${Volumes.join(", ")} from ${From} to ${To}` }],
  };
}

/** @returns undefined once no other operation works on the volumes */
export function untilFree(input: StageInput, keys: readonly string[]): DeploymentStep | undefined {
  return firstStep(keys, (key) => {
    const running = blockingOperationOf(input.view, key);
    if (running === undefined) return undefined;
    const what = `the ${nounOf(running)} of ${key}`;
    return (
      waitAtMost(input, `until ${what} has ended`, input.state.timeoutMs) ??
      fail(`${what} is still running: wait for it, or end it with \`skep volume cancel ${key}\``)
    );
  });
}

/** @throws FailedPreconditionError a move has ended without bringing its volumes to their node */
export function checkMoves({ state, view }: StageInput): void {
  for (const begun of state.moves ?? []) {
    if (runningMove(view, begun) !== undefined) continue;
    const nodeId = currentCopy(volumeOf(view, begun.key))?.nodeId;
    const home = nodeId && view.node(nodeId);
    const failure =
      home && nodeHostname(home) === begun.to ? undefined : failureOfMove(view, begun);
    if (failure !== undefined) fail(failure);
  }
}
