/**
 * Replicated and shared data, and what must hold for it. Replication is ideal: the data is lost only with the
 * last member's disk. Only tasks that the cluster can reach write to it.
 */
import { findRestoredCopy } from "../../../../manager/features/volumes/backups/core/restored-copy.js";
import { leavesDataAlone } from "../../../../manager/features/volumes/operations/core/nodes/choose-node.js";
import { CLUSTER_BACKUP, isKeptBackup } from "../../../../shared/model/backup.js";
import { type Backup, type Content, missingFrom } from "../facts.js";
import { type WorkloadName, workloadNameOf, workloadOf } from "../workloads.js";
import type { World } from "../world.js";

/** A host that returns needs a moment to stop its tasks. */
const RETURN_MS = 5_000;

export function checkDistributed(world: World, name: WorkloadName): void {
  const { distributed: key } = workloadOf(name);
  if (key === undefined) return;
  simulateData(world, name, key);
  const { events, repository } = world;
  const atStart = new Map<string, Content>();
  const [begun, finished] = [new Set<string>(), new Set<string>()];
  const takenBy = (id: string): Backup[] =>
    repository.backups.filter((one) => one.operationId === id && one.quality !== "incomplete");
  const isSaved = (id: string, expected: Content): boolean =>
    takenBy(id).some(
      ({ content }) =>
        content.root !== expected.root || missingFrom(content, expected).length === 0,
    );
  events.on("began", ({ id, operation, volumes: [first = ""] }) => {
    if (first === key) atStart.set(id, repository.live.get(key)!);
    else if (operation === "backup" && first !== CLUSTER_BACKUP && workloadNameOf(first) === name)
      world.report("a member has no backups of its own", first);
  });
  events.on("overwriting", ({ content, snapshot }, former, id) => {
    const [initial, request] = [atStart.get(id), world.requests.get(id)];
    if (initial === undefined) return;
    const isLoad = snapshot.content === "dump";
    if (request !== undefined && leavesDataAlone(request))
      world.report("a restore beside the live data leaves it alone", id);
    const restore = request?.operation === "restore" ? request : undefined;
    if (restore?.usesRestoredCopy && ![...repository.restored.values()].includes(content))
      world.report("a replacement loads the restored copy", id);
    if (isLoad && begun.has(id)) world.report("a load is not repeated", id);
    if (!isSaved(id, isLoad ? initial : former))
      world.report("a restore keeps what it overwrites", id);
    if (
      restore?.snapshotId === undefined &&
      !restore?.usesRestoredCopy &&
      isKeptBackup(snapshot) !== (request?.operation === "revert")
    )
      world.report("only a revert chooses a kept backup", id);
    begun.add(id);
  });
  events.on("downloaded", (_backup, id) => finished.add(id));
  events.on("ended", ({ by, id, operation }, { message, result }) => {
    const initial = atStart.get(id);
    if (initial === undefined) return;
    if (
      operation === "restore-beside" &&
      result === "completed" &&
      !findRestoredCopy(world.view, key)
    )
      world.report("what is reported has happened", `${operation} of ${key}: ${message}`);
    if (leavesDataAlone({ operation })) return;
    if (
      result === "completed" &&
      !(operation === "backup" ? isSaved(id, initial) : finished.has(id))
    )
      world.report("what is reported has happened", `${operation} of ${key}: ${message}`);
    if (by === "schedule") takenBy(id).forEach((backup) => checkContinues(world, backup));
  });
  events.on("forgotten", ({ operationId, quality, snapshot }) => {
    // A restore that has overwritten nothing does not need its backup.
    if (isKeptBackup(snapshot) && quality !== "incomplete" && begun.has(operationId))
      world.report("a kept backup stays", snapshot.id);
  });
}

function checkContinues(world: World, backup: Backup): void {
  const earlier = world.repository.backups.filter(
    (one) =>
      one.key === backup.key &&
      one.operationId !== backup.operationId &&
      one.quality !== "incomplete",
  );
  if (earlier.length > 0 && earlier.every(({ content }) => content.root !== backup.content.root))
    world.report("no schedule backs up empty or half restored data", backup.snapshot.id);
}

function simulateData(world: World, name: WorkloadName, key: string): void {
  const {
    cluster,
    events,
    hosts,
    repository: { live },
  } = world;
  const startEmpty = (): void =>
    void live.set(key, { root: `${key} ${cluster.nowMs}`, writes: [] });
  startEmpty();
  events.on("diskLost", () => {
    const isLeft = world.copies.some((copy) => workloadNameOf(copy.name) === name);
    if (workloadOf(name).owner === "slot" && !isLeft) startEmpty();
  });
  events.on("tick", () => {
    const isWritten = hosts
      .filter(
        ({ connectedMs, worker }) =>
          connectedMs > RETURN_MS && world.view.node(worker.nodeId)?.status.state === "ready",
      )
      .some((host) => host.running().some(({ service }) => workloadNameOf(service) === name));
    const content = live.get(key)!;
    if (isWritten)
      live.set(key, { ...content, writes: [...content.writes, { atMs: cluster.nowMs }] });
  });
}
