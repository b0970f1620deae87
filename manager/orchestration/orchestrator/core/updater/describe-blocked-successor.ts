/** Says why a successor cannot start, with the host and the remedy. */
import { shellWord } from "../../../../../shared/core/shell-word.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../shared/model/node.js";
import { compareRevisions } from "../../../../../shared/model/revision.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { isHeldBack, type Task } from "../../../../../shared/model/task.js";
import {
  describeTiedTask,
  movableVolume,
} from "../../../../scheduling/volumes/core/volume-reasons.js";
import type { StoreView } from "../../../../store/core/view.js";
import { slotKey } from "../slot.js";
import { type Succession, SuccessorRoom } from "./successor-room.js";

/** Only a few nodes are named, because the message is stored with the service. */
const NODES_SHOWN = 3;

/** @param task a task that its node has rejected */
export function describeRejection(view: StoreView, { nodeId, status }: Task): string {
  const node = nodeId && view.node(nodeId);
  const host = node === undefined ? "its node" : nodeHostname(node);
  const error = status.error ?? status.message;
  return `${host} cannot create its container (${error}): correct the service, or provide what is missing on ${host}`;
}

/** @param service the service as it will be when the user follows the advice */
export function describeBlockedSuccessor(
  view: StoreView,
  service: Service,
  succession: Succession,
): string {
  const { next, old } = succession;
  const { error = "", state } = next.status;
  if (isHeldBack(next)) return `a new task cannot get its volumes: ${error}`;
  if (state === "new")
    return `a new task has no address (${error}): scale a service down, or use a larger network`;
  const room = new SuccessorRoom(view, service.id, next.revision);
  const candidates = room.candidates(next);
  const lackOf = (node: Node): string => {
    const reasons = room.failures(node, succession).map(({ reason }) => reason);
    return reasons.join(" and ") || "has no room to start it before the old task stops";
  };
  const [home] = candidates;
  const slot = slotKey(next);
  const isBound = next.nodeId !== undefined && typeof slot === "number";
  const tied = home && !isPaused(home) && describeTiedTask(view, next, lackOf(home));
  if (home !== undefined && typeof tied === "string")
    return room.fitsInstead(succession)
      ? `a new task needs its data on ${nodeHostname(home)}, which ${lackOf(home)}: use the order stop-first`
      : `a new task cannot start, because its ${tied}`;
  const volume = isBound ? movableVolume(view, service, slot, next.revision) : undefined;
  if (home !== undefined && volume !== undefined) {
    const target = view
      .nodes()
      .filter(volume.fitsOn)
      .find((node) => node.id !== home.id && room.failures(node, succession).length === 0);
    const problem = `a new task needs volume "${volume.name}" on ${nodeHostname(home)}, which ${lackOf(home)}`;
    if (target === undefined || isPaused(home)) return `${problem}: ${roomRemedy([home])}`;
    const move = volume.moveCommand(target);
    const commands = [...unpinCommands(view, service, old, target), move];
    return `${problem}: run ${commands.join(", then ")}, and try again`;
  }
  const shown = [
    ...candidates.filter(({ id }) => id === old.nodeId),
    ...candidates.filter(({ id }) => id !== old.nodeId),
  ].slice(0, NODES_SHOWN);
  const lacks = shown.map((node) => `${nodeHostname(node)} ${lackOf(node)}`);
  if (candidates.length > shown.length) lacks.push(`and ${candidates.length - shown.length} more`);
  return `no node can take a new task (${lacks.join("; ")}): ${roomRemedy(shown)}`;
}

function isPaused(node: Node): boolean {
  return nodeAvailability(node) === "pause";
}

function roomRemedy(nodes: readonly Node[]): string {
  const paused = nodes.find(isPaused);
  return paused === undefined
    ? "change what the service asks for, or provide it on a host"
    : `run \`skep node update --availability active ${nodeHostname(paused)}\`, and try again`;
}

/**
 * A move starts the old task's revision on the target, so neither its constraints nor those of the
 * service may exclude that node. The commands that remove them restart no task.
 */
function unpinCommands(view: StoreView, service: Service, old: Task, target: Node): string[] {
  const name = serviceName(service.frame);
  const excluding = (revision: number, node: Node): string[] => {
    const { Constraints = [] } = view.revision(service.id, revision)?.template.Placement ?? {};
    return Constraints.filter((constraint) => !matchesNode(parseConstraints([constraint]), node));
  };
  const home = old.nodeId && view.node(old.nodeId);
  const difference = compareRevisions(
    view.revision(service.id, old.revision),
    view.revision(service.id, service.revision),
  );
  const isOutdated =
    difference === "container" ||
    (home !== undefined && excluding(service.revision, home).length > 0);
  const rollsBack = isOutdated && excluding(old.revision, target).length > 0;
  const constraints = excluding(rollsBack ? old.revision : service.revision, target);
  if (constraints.length === 0) return [];
  const removed = constraints.map(quotedIfNeeded).join(" --constraint-rm ");
  const update = `\`skep service update --constraint-rm ${removed} ${name}\``;
  return rollsBack ? [`\`skep service rollback --to ${old.revision} ${name}\``, update] : [update];
}

function quotedIfNeeded(text: string): string {
  return /^[\w.=-]+$/.test(text) ? text : shellWord(text);
}
