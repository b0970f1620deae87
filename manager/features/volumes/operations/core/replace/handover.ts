/**
 * An operation whose copies have become current: it watches the renames and the services, and a move then
 * removes its originals. The renames go on even if the operation ends.
 */
import { MINUTE_MS, NS_PER_MS } from "../../../../../../shared/core/time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { keepsRunning, serviceName } from "../../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../../shared/model/task-state.js";
import type { Part } from "../../../../../../shared/records/volume-operation.js";
import {
  fail,
  firstStep,
  hasSucceeded,
  waitUpTo,
} from "../../../../../leader/operations/core/step.js";
import type { VolumeUser } from "../../../../../scheduling/volumes/core/model/mounts.js";
import type { Committed } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { volumePlace } from "../../../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { describeUnfinished, end } from "../backup-log/ending.js";
import {
  copyOfPart,
  findCopy,
  liveNodeOf,
  reportsCopy,
  slotsOf,
  tasksOfUser,
  untilConnected,
  volumeOf,
} from "../copies.js";
import { attempt, orderEffect, type Run, type Step } from "../step.js";
import { dropCopy } from "../steps/clean-up.js";
import { describeUnrenamed } from "../steps/parts.js";
import { lostVolumes } from "../steps/sources.js";
import { holdIdOf } from "../steps/stop.js";

const RENAME_LIMIT_MS = 2 * MINUTE_MS;
const START_LIMIT_MS = 10 * MINUTE_MS;
const STARTING = "starting the services";

/** The message must have room for the name of the former content. */
const ERROR_LENGTH_MAX = 400;
/** The worst state of any slot counts. A slot without tasks matters only if no other has started. */
const WORST_FIRST = ["failed", "blocked", "starting", "running", "idle"] as const;

export function planHandover(run: Run<Committed>): Step {
  const { nodeId, operation, view } = run;
  const { committed, parts } = operation;
  const { message, sequence } = committed;
  const step = untilConnected(run, nodeId) ?? firstStep(parts, (part) => untilRenamed(run, part));
  if (step !== undefined) return step;
  const lost = lostVolumes(view, operation, parts).find(({ isAwaited }) => isAwaited);
  if (lost !== undefined) return end(run, "completed", describeUnfinished(run, lost.warning));
  const volumes = parts.map(({ key }) => volumeOf(view, key));
  const slots = slotsOf(view, volumes);
  const state = startState(view, slots, { nodeId, sequence });
  if (state.kind === "failed") fail(state.text);
  if (state.kind === "starting")
    return waitUpTo(run, "start", START_LIMIT_MS, STARTING) ?? fail(state.text);
  if (operation.operation === "move" && state.kind !== "blocked")
    return discardOriginals(
      run,
      state.kind === "running" || state === UNUSED ? message : `${message}, but ${state.text}`,
    );
  if (state.kind !== "running") return end(run, "completed", describeUnfinished(run, state.text));
  // As in an update, a service must keep running for its monitor period.
  const monitorNs = Math.max(
    ...slots.map(({ service }) => service.frame.UpdateConfig?.Monitor ?? 0),
  );
  const monitorMs = Math.min(START_LIMIT_MS, monitorNs / NS_PER_MS);
  return waitUpTo(run, "monitor", monitorMs, STARTING) ?? end(run, "completed", message);
}

function untilRenamed(run: Run, part: Part): Step | undefined {
  const { key } = part;
  const copy = copyOfPart(run.view, part);
  if (copy.role !== "current") fail(`another copy of ${key} has become current since`);
  if (copy.renameTo === undefined && liveNodeOf(run.view, copy)) return undefined;
  return waitUpTo(run, "renames", RENAME_LIMIT_MS) ?? fail(describeUnrenamed(run, key));
}

/**
 * The node refuses unless its hold has lasted since the last pass. A conversion has sealed its hold, and its original
 * has lost the volume's name before any task has started.
 */
function discardOriginals(run: Run<Committed>, message: string): Step {
  const { operation, results, view } = run;
  const proof = operation.by === "standby" ? {} : { holdId: holdIdOf(operation) };
  const problems: string[] = [];
  const step = firstStep(operation.parts, ({ formerId, key }) => {
    const original = findCopy(view, key, formerId);
    if (original === undefined) return undefined;
    const node = liveNodeOf(view, original);
    if (operation.by === "standby" && node && original.renameTo !== undefined)
      return waitUpTo(run, "renames", RENAME_LIMIT_MS) ?? fail(describeUnrenamed(run, key));
    const name = `discard ${key}`;
    const copy = { id: original.id, name: original.name };
    if (hasSucceeded(run, name)) {
      const reported =
        node && reportsCopy(node, copy) ? waitUpTo(run, "removal", MINUTE_MS) : undefined;
      return reported ?? dropCopy(volumeOf(view, key), original);
    }
    problems.push(results.get(name)?.error?.message ?? `node ${original.hostname} is down`);
    return (
      node &&
      attempt(
        run,
        name,
        orderEffect(node.id, { kind: "discard", copy, ...proof }),
        "removing the original",
      )
    );
  });
  if (step !== undefined) return step;
  const [problem] = problems;
  if (problem === undefined) return end(run, "completed", message);
  return end(run, "completed", describeUnfinished(run, `the original is kept: ${problem}`));
}

/** Whether slots have started on the copies that the operation has made current. */
type StartState =
  | { readonly kind: "running" }
  /** `blocked`: it waits for another volume, or for the user. `idle`: it has no task that should run. */
  | { readonly kind: "starting" | "blocked" | "idle" | "failed"; readonly text: string };

const UNUSED: StartState = { kind: "idle", text: "no service has started on it" };

/** The tasks on this node with a later version use the new copies. */
interface Replaced {
  readonly nodeId: NodeId;
  readonly sequence: number;
}

function startState(view: StoreView, slots: readonly VolumeUser[], replaced: Replaced): StartState {
  const states = slots.map((user) => stateOfSlot(view, user, replaced));
  const [worst] = states.sort((a, b) => WORST_FIRST.indexOf(a.kind) - WORST_FIRST.indexOf(b.kind));
  return worst ?? UNUSED;
}

function stateOfSlot(
  view: StoreView,
  user: VolumeUser,
  { nodeId, sequence }: Replaced,
): StartState {
  const { service } = user;
  if (!keepsRunning(service)) return UNUSED;
  const slot = typeof user.slot === "number" ? user.slot : nodeId;
  const name = `service ${serviceName(service.frame)}`;
  const tasks = tasksOfUser(view, { service, slot });
  const here = tasks.filter((task) => task.nodeId === nodeId);
  const failed = here.find(
    ({ status, version }) => version > sequence && ["failed", "rejected"].includes(status.state),
  );
  if (failed)
    return {
      kind: "failed",
      text: `${name} fails: ${(failed.status.error ?? "").slice(0, ERROR_LENGTH_MAX)}`,
    };
  if (here.some(({ desired, status }) => shouldRun(desired) && status.state === "running"))
    return { kind: "running" };
  const { wait } = volumePlace(view, service, slot, service.revision);
  if (wait?.for === "user") return { kind: "blocked", text: `${name} waits: ${wait.reason}` };
  const active = tasks.find(({ desired }) => shouldRun(desired));
  if (active === undefined && tasks.some(({ desired }) => desired === "shutdown"))
    return {
      kind: "idle",
      text: `${name} is not restarted by its policy: start it with \`skep service update --force ${serviceName(service.frame)}\``,
    };
  const reason = active?.status.error ?? active?.status.message ?? "it has no task";
  return { kind: "starting", text: `${name} has not started: ${reason}` };
}
