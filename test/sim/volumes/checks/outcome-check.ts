/** An operation completes only if what it was asked for has happened. */
import type { OperationRequest } from "../../../../manager/features/volumes/operations/core/operation-request.js";
import { isFromStandby } from "../../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { type Backup, type Content, type Copy, missingFrom } from "../facts.js";
import type { World } from "../world.js";
import type { CurrentCopies } from "./current-copies.js";

interface Attempt {
  readonly request: OperationRequest | undefined;
  /** That of each current copy when the operation began. */
  readonly contents: readonly Content[];
  /** Those of all copies at that time. Content with another root comes from an empty volume. */
  readonly roots: readonly string[];
  /** Those of the operations that had completed by then, and whose backups were all good. */
  readonly usable: readonly Backup[];
  readonly downloaded: Backup[];
  readonly verified: Backup[];
  /** Those that were lost with a disk meanwhile, which the leader may not know yet. */
  readonly lost: Copy[];
}

export function checkOutcomes(world: World, current: CurrentCopies): void {
  const { events } = world;
  const attempts = new Map<string, Attempt>();
  events.on("began", ({ id }, request) => {
    attempts.set(id, {
      request,
      contents: current.all.map(({ content }) => content),
      roots: world.copies.map(({ content }) => content.root),
      usable: usableBackups(world),
      downloaded: [],
      verified: [],
      lost: [],
    });
  });
  events.on("downloaded", (backup, id) => attempts.get(id)?.downloaded.push(backup));
  events.on("verified", (backup, id) => attempts.get(id)?.verified.push(backup));
  events.on("diskLost", (_host, copies) => attempts.forEach(({ lost }) => lost.push(...copies)));
  events.on("ended", (operation, { message, result }) => {
    const attempt = attempts.get(operation.id);
    if (attempt === undefined || result !== "completed") return;
    for (const key of attempt.request?.volumes ?? operation.volumes) {
      if (world.repository.live.has(key) && operation.operation !== "verify") continue;
      if (key !== CLUSTER_BACKUP && !hasHappened(world, operation, key, attempt))
        world.report(
          "what is reported has happened",
          `${operation.operation} of ${key}: ${message}`,
        );
    }
  });
}

function hasHappened(
  world: World,
  operation: VolumeOperation,
  key: string,
  { contents, downloaded, lost, request, roots, usable, verified }: Attempt,
): boolean {
  const { id } = operation;
  const [name] = key.split("@");
  const [target] = (request?.nodeId ?? operation.nodeId ?? "").split("-");
  const copies = [...world.copies, ...lost].filter(
    (copy) => copy.name === name && copy.host === target,
  );
  const backups = world.repository.backups.filter((backup) => backup.key === key);
  const isUpToDate = ({ content }: Backup | Copy): boolean =>
    roots.includes(content.root) &&
    contents.every(
      (before) => before.root !== content.root || missingFrom(content, before).length === 0,
    );
  switch (operation.operation) {
    case "backup":
      return backups.some(
        (one) => one.operationId === id && one.quality !== "incomplete" && isUpToDate(one),
      );
    case "verify":
      return verified.some((backup) => backup.key === key && backup.quality === "good");
    case "restore": {
      if (isFromStandby(operation)) return copies.some(({ content }) => content.chosenBy === id);
      const chosen = downloaded.findLast((one) => one.key === key);
      if (chosen === undefined || !isRightChoice(chosen, request, usable)) return false;
      return copies.some(
        ({ content }) =>
          content.chosenBy === id && missingFrom(content, chosen.content).length === 0,
      );
    }
    case "move":
      return copies.some(isUpToDate);
    case "revert": {
      const chosenId = request?.operation === "revert" ? request.copy : undefined;
      return copies.some((copy) => copy.id === (chosenId ?? copy.id));
    }
    // `checkDistributed` judges these.
    case "restore-beside":
    case "verify-archive":
    case "list":
    case "set-up":
      return true;
  }
}

function usableBackups({ ended, repository: { backups } }: World): readonly Backup[] {
  return ended.flatMap(({ id, result }) => {
    const own = backups.filter(({ operationId }) => operationId === id);
    return result === "completed" && own.every(({ quality }) => quality === "good") ? own : [];
  });
}

/** It is the backup that the user has named, or else none of the same data is usable and newer. */
function isRightChoice(
  { content, key, quality, snapshot }: Backup,
  request: OperationRequest | undefined,
  usable: readonly Backup[],
): boolean {
  if (quality === "incomplete") return false;
  if (request && "snapshotId" in request) return snapshot.id === request.snapshotId;
  return !usable.some(
    (one) =>
      one.key === key && one.content.root === content.root && one.snapshot.atMs > snapshot.atMs,
  );
}
