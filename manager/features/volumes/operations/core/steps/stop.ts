/** Stops the tasks of an operation's parts. The nodes get their holds first, which end without a manager. */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import { minAvailable } from "../../../../../../shared/model/availability.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { waitsForHold } from "../../../../../../shared/model/task.js";
import type { HoldOrder } from "../../../../../../shared/model/volumes/volume-orders.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type {
  LocalBackup,
  Move,
  Stop,
  VolumeOperation,
} from "../../../../../../shared/records/volume-operation.js";
import { fail, firstStep, waitUpTo, within } from "../../../../../leader/operations/core/step.js";
import { minimumViolations } from "../../../../../orchestration/orchestrator/core/availability.js";
import {
  isConversion,
  type Replacement,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { isBoundByMinimums, tasksOn } from "../../../../../scheduling/volumes/core/volume-stops.js";
import { isOnDownNode } from "../../../../../store/core/task-counts.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { homeOf, requireHome, untilConnected, volumeOf } from "../copies.js";
import { change, orderEffect, perform, type Run, type Step } from "../step.js";
import { copyParts, makeRoom, type RunWithParts } from "./parts.js";

/** Only a few backups run at once, so one that waits delays those of other services. A conversion delays the backups of its volumes. */
const WAIT_MS = 10 * MINUTE_MS;

/** Stops the tasks, copies for the last time, and then plans `finish`, all within the limit. */
export function whileStopped(
  run: RunWithParts<LocalBackup | Replacement>,
  limitMs: number,
  finish: () => Step,
): Step {
  const { operation, view } = run;
  const holdId = holdIdOf(operation);
  const held = heldVolumes(run);
  const [first] = held.keys();
  if (first === undefined) return finish();
  const volumes = [...held.values()].flat().map(({ key }) => key);
  const admission = untilAdmitted(run, volumes);
  if (admission !== undefined) return admission;
  const untilStopped = (): Step | undefined => {
    const { stop } = operation;
    if (stop?.volumes.join() !== volumes.join())
      return change({
        operation: { ...operation, stop: { holdId, volumes }, step: "stopping the services" },
      });
    return haveStopped(view, stop) ? undefined : { kind: "wait", name: "stop" };
  };
  const what = "stopping the services and copying the volume";
  return within(
    run,
    { from: `hold ${first}`, limitMs, what },
    () =>
      hold(run, limitMs) ?? untilStopped() ?? makeRoom(run) ?? copyParts(run, holdId) ?? finish(),
  );
}

/** The claim precedes the holds, so that the wait for a spare task does not count against their limit. */
function untilAdmitted(run: Run, volumes: string[]): Step | undefined {
  const { operation, view } = run;
  if (!isBoundByMinimums(operation) || operation.ignoresMinimum === true) return undefined;
  if ((operation.stop ?? operation.claimed) !== undefined) return undefined;
  const tasks = tasksOn(view, volumes);
  if (tasks.every(({ serviceId }) => minAvailable(view.service(serviceId)?.frame ?? {}) === 0))
    return undefined;
  const [reason] = minimumViolations(view, tasks);
  if (reason === undefined) return change({ operation: { ...operation, claimed: volumes } });
  const limitMs = operation.operation === "backup" || isConversion(operation) ? WAIT_MS : Infinity;
  return (
    waitUpTo(run, "spare task", limitMs, `waiting: ${reason}`) ??
    fail(`its tasks cannot be stopped: ${reason}`)
  );
}

export function hold(run: RunWithParts, limitMs: HoldOrder["limitMs"]): Step | undefined {
  const holdId = holdIdOf(run.operation);
  return firstStep(heldVolumes(run), ([nodeId, volumes]) => {
    const names = volumes.map(({ name }) => name);
    const name = `${limitMs === "sealed" ? "seal" : "hold"} ${nodeId}`;
    return (
      untilConnected(run, nodeId) ??
      perform(run, name, orderEffect(nodeId, { kind: "hold", holdId, names, limitMs }))
    );
  });
}

/** The operation without its stop. Once that is stored, the nodes lose their holds and the tasks start. */
export function released<Operation extends Pick<Move, "claimed" | "stop">>(
  operation: Operation,
): Operation {
  const rest = { ...operation };
  delete rest.claimed;
  delete rest.stop;
  return rest;
}

/** A hold never begins again, so each attempt has its own. */
export function holdIdOf({ attempts = 0, id }: VolumeOperation): string {
  return `${id}-${attempts}`;
}

function heldVolumes({ parts, view }: RunWithParts): ReadonlyMap<NodeId, readonly Volume[]> {
  const held = new Map<NodeId, Volume[]>();
  for (const { key, source } of parts) {
    const volume = volumeOf(view, key);
    const home = source === "current" ? requireHome(view, volume) : homeOf(view, volume);
    if (home !== undefined) held.getOrInsert(home.id, []).push(volume);
  }
  return held;
}

/** Whether the only tasks on the volumes are those that wait for the hold, or whose node is down. */
export function haveStopped(view: StoreView, stop: Stop): boolean {
  return tasksOn(view, stop.volumes).every(
    (task) => (task.holdId === stop.holdId && waitsForHold(task)) || isOnDownNode(view, task),
  );
}
