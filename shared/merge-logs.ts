/** Merges logs by time. Agents merge their tasks, and a manager merges the nodes. */
import { KIB } from "./core/bytes.js";
import { type TaskLines, textBytes } from "./model/task-log.js";

/** A batch ends at this size, so that it fits into a message. */
const BATCH_BYTES = 16 * KIB;

export interface MergedLog<Group> {
  /** The log has no earlier line, and is opened only when the others have reached this time. */
  readonly firstTime?: string;
  readonly groups: AsyncIterable<Group>;
}

/** The place up to which one log has been merged. */
interface Head<Group> {
  readonly iterator: AsyncIterator<Group>;
  /** The time of the next line. */
  readonly time: string;
  /** The lines that are read, but not passed on. It is absent before the log is opened. */
  readonly group?: Group;
}

/** The lines of each log keep their order. Only one group of each open log is in memory. */
export async function* mergeLogs<Group extends TaskLines>(
  logs: readonly MergedLog<Group>[],
): AsyncIterable<readonly Group[]> {
  const unopened = logs.map(({ firstTime = "", groups }) => ({
    time: firstTime,
    iterator: groups[Symbol.asyncIterator](),
  }));
  try {
    const opened = await Promise.all(
      unopened.map(async (head) => (head.time === "" ? await readHead(head.iterator) : head)),
    );
    const heads: Head<Group>[] = [];
    for (const head of opened.toReversed()) insert(heads, head);
    yield* mergeHeads(heads);
  } finally {
    // After a failure, other logs may still wait for their first lines, until their signal aborts.
    void Promise.allSettled(unopened.map(async ({ iterator }) => await iterator.return?.()));
  }
}

async function* mergeHeads<Group extends TaskLines>(
  heads: Head<Group>[],
): AsyncIterable<readonly Group[]> {
  let batch: Group[] = [];
  let bytes = 0;
  for (let head = heads.shift(); head !== undefined; head = heads.shift()) {
    const { group, iterator } = head;
    if (group === undefined) {
      insert(heads, await readHead(iterator));
      continue;
    }
    const [next] = heads;
    const firstLater = group.lines.findIndex(({ time }) => next !== undefined && time > next.time);
    const lines = firstLater < 0 ? group.lines : group.lines.slice(0, firstLater);
    const rest = headOf(iterator, { ...group, lines: group.lines.slice(lines.length) });
    batch.push({ ...group, lines });
    bytes += textBytes(lines);
    if (rest === undefined || bytes >= BATCH_BYTES) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    insert(heads, rest ?? (await readHead(iterator)));
  }
}

/** @returns undefined at the end of the log */
async function readHead<Group extends TaskLines>(
  iterator: AsyncIterator<Group>,
): Promise<Head<Group> | undefined> {
  for (;;) {
    const next = await iterator.next();
    if (next.done === true) return undefined;
    const head = headOf(iterator, next.value);
    if (head !== undefined) return head;
  }
}

function headOf<Group extends TaskLines>(
  iterator: AsyncIterator<Group>,
  group: Group,
): Head<Group> | undefined {
  const [first] = group.lines;
  return first && { iterator, group, time: first.time };
}

/** A head goes before others of the same time, so that the parts of a long line stay together. */
function insert<Group>(heads: Head<Group>[], head: Head<Group> | undefined): void {
  if (head === undefined) return;
  const index = heads.findIndex(({ time }) => time >= head.time);
  heads.splice(index < 0 ? heads.length : index, 0, head);
}
