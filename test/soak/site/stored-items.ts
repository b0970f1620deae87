/** Reads what a stack has stored, and returns it to its newest backup. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Restore } from "../evidence.js";
import { NOTICE_MS, RECOVERY_MS } from "../limits.js";
import { holdsWithin, type Site } from "./site.js";
import type { Stack } from "./stacks.js";

/** restic takes a snapshot's time at its own start, which may be just after that of a dump. */
const DUMP_LEAD_MS = 5 * SECOND_MS;
/** `skep backup ls` shows this many characters of an id. */
const SHORT_ID = 8;

/**
 * Repeats a `skep exec` until it succeeds, because a fault may have the task's host just now.
 * @returns its output, or undefined if it keeps failing
 */
export async function readInTask(
  { operator }: Site,
  words: readonly string[],
): Promise<string | undefined> {
  let output: string | undefined;
  await holdsWithin(NOTICE_MS + RECOVERY_MS, async () => {
    const { code, stdout } = await operator.run({ words, isQuiet: true });
    if (code === 0) output = stdout;
    return code === 0;
  });
  return output;
}

/** @returns undefined if the stack does not answer for a long time */
export async function readItems(
  site: Site,
  { listItems, traffic }: Stack,
): Promise<readonly string[] | undefined> {
  const fromMs = Date.now();
  const items = (await readInTask(site, listItems))?.split("\n");
  if (items !== undefined)
    site.evidence.readings.push({ traffic, items, fromMs, untilMs: Date.now() });
  return items;
}

export interface PreparedRestore {
  readonly words: readonly string[];
  /** The caller ends this span once the operation has ended. */
  readonly span: Restore;
  /** This item is younger than the backup, so a restore removes it. */
  readonly laterItem: string | undefined;
}

/** Reads the items first, because a restore would hide that some were lost before. */
export async function prepareRestore(site: Site, stack: Stack): Promise<PreparedRestore> {
  const { evidence, managers } = site;
  const { traffic, volume } = stack;
  const { LastBackup } = await managers.read("GET /skep/v1/volumes/:id", { id: stack.volumeKey });
  if (LastBackup === undefined) throw new Error(`${volume} has no backup`);
  const listedMs = Date.now();
  await readItems(site, stack);
  const later = evidence.requests[traffic].find(
    (request) => request.sentAtMs > listedMs && isAcknowledged(request),
  );
  const backupMs = Date.parse(LastBackup.Time) - DUMP_LEAD_MS;
  const span = { traffic, backupMs, fromMs: Date.now(), untilMs: Infinity };
  evidence.restores.push(span);
  const words = ["backup", "restore", "--yes", "--id", LastBackup.ID.slice(0, SHORT_ID), volume];
  return { words, span, laterItem: later?.item };
}
