/**
 * Checks that a disk has room for what an operation is about to write, and finds another node if the operation
 * has a choice. It refuses only what is unlikely to fit: the node's guard stops the rest, if it must.
 */
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import {
  describeRoom,
  describeSize,
  type DiskPlace,
  type DiskRoom,
  spareBytes,
} from "../../../../../../shared/model/disk-room.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import { operationNoun } from "../../../../../../shared/model/operation-noun.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type {
  ArchiveVerification,
  RestoreBeside,
} from "../../../../../../shared/records/volume-operation.js";
import { runningOperations } from "../../../../../leader/operations/core/read-operations.js";
import { fail, firstStep } from "../../../../../leader/operations/core/step.js";
import { findDistributed } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { Copying } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import type { StoreView } from "../../../../../store/core/view.js";
import type { Backup } from "../backup-log/moments.js";
import { homeOf, volumeOf } from "../copies.js";
import { chooseNode } from "../nodes/choose-node.js";
import { memberVolumes } from "../nodes/distributed-access.js";
import { attempt, change, type Run, type Step } from "../step.js";

/** How many nodes are asked for their room. */
const CANDIDATES_MAX = 8;
/** How many nodes a refusal describes. */
const DESCRIBED_MAX = 3;
/** The name of the step which notes that the check has passed. */
const HAS_ROOM = "has room";

/** A backup of the volume, or without one, its present content. */
export interface Content {
  readonly key: string;
  readonly snapshot?: Snapshot;
  /** The size of content that is neither, such as that of an archive. */
  readonly bytes?: number;
}

/** These operations write new copies to the disk of their node. */
type Filling = ArchiveVerification | Copying | RestoreBeside;

interface MeasuredDisk {
  readonly nodeId: NodeId;
  readonly room: DiskRoom;
}

/** Undefined once the operation's node has room for new copies. @throws FailedPreconditionError */
export function untilRoomForCopies(
  run: Run<Filling>,
  contents: readonly Content[],
): Step | undefined {
  return contents.length === 0 ? undefined : once(run, () => placeCopies(run, contents));
}

/** Undefined once all members have room for the dump beside their data. @throws FailedPreconditionError */
export function untilRoomToLoad(
  run: Run,
  content: Backup,
  members: readonly DiskPlace[],
): Step | undefined {
  return members.length === 0 ? undefined : once(run, () => checkMembers(run, content, members));
}

/** Whether the operation has passed its check for room. */
export function hasFoundRoom({ results }: Run): boolean {
  return results.has(HAS_ROOM);
}

/** A later change of the cluster must not interrupt the work for another measurement. */
function once(run: Run, check: () => Step | undefined): Step | undefined {
  if (hasFoundRoom(run)) return undefined;
  return check() ?? { kind: "change", name: HAS_ROOM };
}

function placeCopies(run: Run<Filling>, contents: readonly Content[]): Step | undefined {
  const copied = contents.filter(({ bytes, snapshot }) => (snapshot ?? bytes) === undefined);
  const sizing = firstStep(copied, ({ key }) => measurePresent(run, key));
  if (sizing !== undefined) return sizing;
  const short: MeasuredDisk[] = [];
  for (const nodeId of candidates(run)) {
    if (fillsDiskOfPool(run, nodeId, contents)) return onNode(run, nodeId);
    const step = measureRoom(run, { nodeId });
    if (step !== undefined) return step;
    const room = roomOf(run, nodeId);
    // Another node that cannot tell is no better choice.
    if (room === undefined && nodeId !== run.nodeId) continue;
    if (room === undefined || spareBytes(room) >= fullBytes(run, contents))
      return onNode(run, nodeId);
    short.push({ nodeId, room });
  }
  const estimating = measureBackups(run, contents);
  if (estimating !== undefined) return estimating;
  const neededBytes = leastBytes(run, contents);
  short.sort((a, b) => spareBytes(b.room) - spareBytes(a.room));
  const best = short.find(({ room }) => spareBytes(room) >= neededBytes);
  return best === undefined ? refuse(run, neededBytes, short) : onNode(run, best.nodeId);
}

/** The room on the engine's disk says nothing about a pool that has a disk of its own. */
function fillsDiskOfPool({ view }: Run, nodeId: NodeId, contents: readonly Content[]): boolean {
  const pool = view.node(nodeId)?.description?.Pool;
  if (pool?.Device === undefined || pool.Room !== undefined) return false;
  return contents.every(({ key }) => volumeOf(view, key).standby !== undefined);
}

function checkMembers(run: Run, content: Backup, members: readonly DiskPlace[]): Step | undefined {
  const measuring = firstStep(members, (member) => measureRoom(run, member));
  if (measuring !== undefined) return measuring;
  const disks = members
    .map(({ nodeId }) => ({ nodeId, room: roomOf(run, nodeId) }))
    .filter((disk): disk is MeasuredDisk => disk.room !== undefined);
  const shortOf = (bytes: number): MeasuredDisk[] =>
    disks.filter(({ room }) => spareBytes(room) < bytes);
  if (shortOf(fullBytes(run, [content])).length === 0) return undefined;
  const estimating = measureBackups(run, [content]);
  if (estimating !== undefined) return estimating;
  const neededBytes = leastBytes(run, [content]);
  const short = shortOf(neededBytes);
  return short.length === 0 ? undefined : refuse(run, neededBytes, short);
}

/** The operation's node, and then the others that it may choose, in the order of `chooseNode`. */
function* candidates({ nodeId, operation, view }: Run<Filling>): Iterable<NodeId> {
  yield nodeId;
  const { operation: kind, volumes } = operation;
  if (kind === "backup" || kind === "revert" || operation.by === "standby") return;
  if (operation.by === "user" && operation.mayChangeNode !== true) return;
  const homes = volumes
    .map((key) => homeOf(view, volumeOf(view, key))?.id)
    .filter((id) => id !== undefined);
  // A restore does not take services away from their node.
  if (kind === "restore" && homes.length > 0) return;
  const { nodeId: _node, ...unplaced } = operation;
  // The nodes of a drain stay active until their volumes have moved.
  const leaving = runningOperations(view, "drain").flatMap(({ drain }) => drain?.Nodes ?? []);
  const excluded = [nodeId, ...(kind === "move" ? homes : []), ...(leaving as NodeId[])];
  for (let count = 1; count < CANDIDATES_MAX; count++) {
    let next: NodeId;
    try {
      next = chooseNode(view, unplaced, excluded);
    } catch (error) {
      if (error instanceof FailedPreconditionError) return;
      throw error;
    }
    excluded.push(next);
    yield next;
  }
}

function onNode(run: Run, nodeId: NodeId): Step | undefined {
  return nodeId === run.nodeId ? undefined : change({ operation: { ...run.operation, nodeId } });
}

/** The sizes of the backups' files and dumps, and of the volumes that are copied. */
function fullBytes(run: Run, contents: readonly Content[]): number {
  return sum(
    contents.map(({ bytes, key, snapshot }) => snapshot?.bytes ?? bytes ?? presentBytes(run, key)),
  );
}

/**
 * Files have holes, and a database may compress what its dump spells out. So a backup counts with no more than its
 * volume takes now, and with no less than it takes in the repository.
 */
function leastBytes(run: Run, contents: readonly Content[]): number {
  const sizes = contents.map(({ bytes, key, snapshot }) => {
    if (snapshot === undefined) return bytes ?? presentBytes(run, key);
    const storedBytes = run.results.get(`stored size ${snapshot.id}`)?.sizeBytes ?? 0;
    return Math.min(snapshot.bytes, Math.max(presentBytes(run, key), storedBytes));
  });
  return sum(sizes);
}

function measureBackups(run: Run, contents: readonly Content[]): Step | undefined {
  const { nodeId } = run;
  return firstStep(contents, ({ key, snapshot }) => {
    if (snapshot === undefined) return undefined;
    return (
      measurePresent(run, key) ??
      attempt(run, `stored size ${snapshot.id}`, { kind: "stored-size", nodeId, snapshot })
    );
  });
}

function measurePresent(run: Run, key: string): Step | undefined {
  const place = presentPlace(run.view, key);
  return place && attempt(run, `size ${key}`, { kind: "size", ...place }, "checking for room");
}

function presentBytes({ results }: Run, key: string): number {
  return results.get(`size ${key}`)?.sizeBytes ?? 0;
}

/** Undefined if the content is out of reach, or on a share. */
function presentPlace(view: StoreView, key: string): DiskPlace | undefined {
  const data = findDistributed(view, key);
  if (data !== undefined) return memberVolumes(view, data)[0];
  const volume = volumeOf(view, key);
  const home = homeOf(view, volume);
  return home && { nodeId: home.id, volume: volume.name };
}

function measureRoom(run: Run, place: DiskPlace): Step | undefined {
  return attempt(run, `room ${place.nodeId}`, { kind: "room", ...place }, "checking for room");
}

function roomOf({ results }: Run, nodeId: NodeId): DiskRoom | undefined {
  return results.get(`room ${nodeId}`)?.room;
}

function refuse({ operation, view }: Run, bytes: number, short: readonly MeasuredDisk[]): never {
  const disks = short.slice(0, DESCRIBED_MAX).map(({ nodeId, room }) => {
    const node = view.node(nodeId);
    return describeRoom(node ? nodeHostname(node) : nodeId, room);
  });
  const what = `the ${operationNoun(operation.operation)}`;
  return fail(
    `there is no room for ${what}, which needs ${describeSize(bytes)}: ${disks.join("; ")}`,
  );
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
