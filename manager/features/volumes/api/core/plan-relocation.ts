/** Checks a user's choice of another host for services with directories or anonymous volumes. */
import type { RelocateRequest } from "../../../../../shared/docker-api/host-data.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import { describeNodeState, type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { isOnNetwork } from "../../../../../shared/model/volumes/host-directories.js";
import type { DirectoriesFacts } from "../../../../../shared/records/directories.js";
import { findNode, findService } from "../../../../api/lookup/core/find-object.js";
import { DirectoryIndex } from "../../../../scheduling/volumes/core/directories/directory-index.js";
import {
  type HostTie,
  sharingOwners,
  slotsOfService,
  tiesOfOwner,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import {
  isInUse,
  mountedDirectories,
  replicasSpread,
  type SlotDirectory,
} from "../../../../scheduling/volumes/core/directories/mounted-directories.js";
import { epochOf } from "../../../../scheduling/volumes/core/directories/reported-directories.js";
import { parseSlot, userOfSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import { isAvailable } from "../../../../scheduling/volumes/core/placement/slot-placement.js";
import { tieOfSlot, volumePlace } from "../../../../scheduling/volumes/core/volume-node.js";
import type { StoreView } from "../../../../store/core/view.js";

/**
 * @returns the new records, by the names of their slots
 * @throws InvalidArgumentError, NotFoundError, FailedPreconditionError
 */
export function planRelocation(
  view: StoreView,
  { From = "", Services = [], To = "" }: RelocateRequest,
  atMs: number,
): Map<string, DirectoriesFacts> {
  if (Services.length === 0 || To === "")
    throw new InvalidArgumentError("a relocation needs Services and the node To");
  const target = findNode(view, To);
  const names = Services.map((reference) => ownerOf(view, reference));
  const named = names.flatMap((name) => tiesToLeave(view, name, From));
  const sources = [...new Set(named.map(({ nodeId }) => nodeId))];
  const ties = [...named];
  for (const nodeId of sources.filter((id) => id !== target.id)) {
    const others = sharingOwners(view, names, nodeId).filter((name) => !names.includes(name));
    const left = others.filter((name) => view.serviceByName(name) !== undefined);
    if (left.length > 0) {
      const from = From === "" ? "" : `--from ${From} `;
      throw new FailedPreconditionError(
        `${left.join(", ")} would stay behind with other files in the same directories: run \`skep service relocate ${from}--to ${To} ${[...names, ...left].sort().join(" ")}\``,
      );
    }
    // A removed service that returns, as in a rollback, must not find the outdated directory.
    const ofRemoved = others.flatMap((name) => tiesOfOwner(view, name));
    ties.push(...ofRemoved.filter((tie) => tie.nodeId === nodeId));
  }
  for (const name of names) checkReplicas(view, name, ties, target);
  const records = view.index(DirectoryIndex).records("prepared");
  const time = { asOfMs: atMs, chosenInEpoch: epochOf(view) };
  return new Map(
    ties.map(({ slot }) => [
      slot,
      { ...relocated(records.get(slot), slot, ties, target), ...time },
    ]),
  );
}

/**
 * Says which files the node must have, and which writes it cannot have.
 * @param view the state before the relocation
 * @param planned the result of `planRelocation`
 */
export function fileWarnings(
  view: StoreView,
  planned: ReadonlyMap<string, DirectoriesFacts>,
): string[] {
  const needed = new Set<string>();
  const missed = new Set<string>();
  for (const used of view.index(DirectoryIndex).used) {
    const after = planned.get(used.slot)?.directories.find(({ path }) => path === used.path);
    if (after === undefined || after.nodeId === used.nodeId || after.isOnNetwork) continue;
    if (!isInUse(view, used)) continue;
    needed.add(
      `Skep copies no files, so ${used.path} must be on ${after.hostname} already. A task cannot start without its directory.`,
    );
    if (isBeingWritten(view, used))
      missed.add(
        `${parseSlot(used.slot).owner} was still running on ${used.hostname}. What it has written to ${used.path} since you copied the files stays there, and is missing on ${after.hostname}.`,
      );
  }
  return [...needed, ...missed];
}

/** A task that is told to stop writes until it has ended. So may one whose host has only lost its connection. */
function isBeingWritten(view: StoreView, { nodeId, path, slot }: SlotDirectory): boolean {
  const user = userOfSlot(view, slot);
  if (typeof user?.slot !== "number") return false;
  return view
    .tasksOfSlot(user.service.id, user.slot)
    .filter((task) => task.nodeId === nodeId && ["starting", "running"].includes(task.status.state))
    .flatMap(({ revision }) => mountedDirectories(view, user, revision))
    .some((mounted) => mounted.isWritten && mounted.path === path);
}

/** Says why the services will not start on the node although they are relocated. */
export function relocationWarnings(
  view: StoreView,
  { Services = [], To = "" }: RelocateRequest,
): string[] {
  const target = findNode(view, To);
  const host = nodeHostname(target);
  const warnings = new Set<string>();
  for (const name of Services.map((reference) => ownerOf(view, reference))) {
    const service = view.serviceByName(name);
    if (service === undefined) continue;
    const { Placement } = view.revision(service.id, service.revision)?.template ?? {};
    if (!isAvailable(target))
      warnings.add(`${name} waits for ${host}, which ${describeNodeState(target)}.`);
    if (!matchesNode(parseConstraints(Placement?.Constraints ?? []), target))
      warnings.add(`${name} waits until you change its constraints, which exclude ${host}.`);
    for (const { slot } of slotsOfService(view, service)) {
      const { wait } = volumePlace(view, service, slot, service.revision);
      if (wait?.for === "user") warnings.add(`${name} waits, because ${wait.reason}.`);
    }
  }
  return [...warnings];
}

function ownerOf(view: StoreView, reference: string): string {
  const isRecorded = tiesOfOwner(view, reference).length > 0;
  return isRecorded ? reference : serviceName(findService(view, reference).frame);
}

function tiesToLeave(view: StoreView, name: string, from: string): HostTie[] {
  const service = view.serviceByName(name);
  const users = service === undefined ? [] : slotsOfService(view, service);
  const decisive = users.map((user) => tieOfSlot(view, user, user.service.revision));
  // A named volume takes precedence over an anonymous one, so a relocation would change nothing.
  const hasNamed = users.some(
    ({ service, slot }, index) =>
      decisive[index] === undefined &&
      volumePlace(view, service, slot, service.revision).nodeId !== undefined &&
      !view.index(DirectoryIndex).isRelocated(name),
  );
  const all = tiesOfOwner(view, name).filter(({ kind }) => kind === "directory" || !hasNamed);
  if (all.length === 0) {
    const other = decisive.find((tie) => tie !== undefined);
    const hint = other
      ? `it follows ${parseSlot(other.slot).owner}, so relocate that service`
      : "`skep volume ls` shows its named volumes";
    throw new FailedPreconditionError(
      `no directory or anonymous volume ties service ${name} to a host: ${hint}`,
    );
  }
  const ties = all.filter(({ hostname, nodeId }) => ["", hostname, nodeId].includes(from));
  if (ties.length > 0) return ties;
  const hosts = [...new Set(all.map(({ hostname }) => hostname))].join(", ");
  throw new FailedPreconditionError(`service ${name} has no data on ${from}, but on ${hosts}`);
}

/** Two members of a database in one directory would destroy it. */
function checkReplicas(view: StoreView, name: string, ties: readonly HostTie[], to: Node): void {
  const service = view.serviceByName(name);
  if (service === undefined || !replicasSpread(view, service, service.revision)) return;
  const arriving = tiesOfOwner(view, name).filter(
    ({ kind, nodeId, slot }) =>
      kind === "directory" && (nodeId === to.id || ties.some((tie) => tie.slot === slot)),
  );
  const clash = arriving.find((one) =>
    arriving.some((other) => other.slot !== one.slot && other.paths[0] === one.paths[0]),
  );
  if (clash !== undefined)
    throw new FailedPreconditionError(
      `${clash.slot} would share ${clash.paths.join(", ")} on ${nodeHostname(to)} with another replica: name one host with --from, and a host without a replica with --to`,
    );
}

/** The directories that the slot has left on the same hosts go along, because a rollback may mount them again. */
function relocated(
  facts: DirectoriesFacts | undefined,
  slot: string,
  ties: readonly HostTie[],
  target: Node,
): DirectoriesFacts {
  const sources: string[] = ties.filter((tie) => tie.slot === slot).map(({ nodeId }) => nodeId);
  const host = { nodeId: target.id, hostname: nodeHostname(target) };
  const directories = (facts?.directories ?? []).map((used) =>
    sources.includes(used.nodeId)
      ? { ...used, ...host, isOnNetwork: isOnNetwork(target.description, used.path) }
      : used,
  );
  return { directories, chosenNodeId: target.id };
}
