/** Reads what a stack has stored, and where, and prepares its return to the newest backup. */
import { isAcknowledged } from "../../../deploy/demo/shop/orders.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Reading, Restore } from "../evidence.js";
import { NOTICE_MS, RECOVERY_MS } from "../limits.js";
import { holdsWithin, type Site } from "./site.js";
import { DRAFTS_LINE, SHORT_ID, type Stack } from "./stacks.js";

/** restic takes a snapshot's time at its own start, which may be just after that of a dump. */
const DUMP_LEAD_MS = 5 * SECOND_MS;

/**
 * Repeats a command until it succeeds, because a fault may have the host that it needs just now.
 * @returns its output, or undefined if it keeps failing
 */
export async function outputOf(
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

/** @throws if the stack does not answer for a long time */
export async function readItems(site: Site, { listItems, traffic }: Stack): Promise<Reading> {
  const fromMs = Date.now();
  const output = await outputOf(site, listItems);
  if (output === undefined) throw new Error(`the ${traffic} cannot be read`);
  const [items = [], drafts] = output.split(DRAFTS_LINE).map((part) => part.split("\n"));
  const reading = { traffic, items, ...(drafts && { drafts }), fromMs, untilMs: Date.now() };
  site.evidence.readings.push(reading);
  return reading;
}

export async function hostOfVolume({ managers }: Site, { volumeKey }: Stack): Promise<string> {
  const { Copies } = await managers.read("GET /skep/v1/volumes/:id", { id: volumeKey });
  return Copies.find(({ Role }) => Role === "current")?.Hostname ?? "no host";
}

export interface PreparedRestore {
  readonly words: readonly string[];
  /** The caller adds it to the evidence, with the end of the operation. */
  readonly span: Restore;
  /** Reads the items again, and looks for one that is younger than the backup. */
  readonly contradiction: () => Promise<string | undefined>;
}

/** Reads the items first, because a restore would hide that some were lost before. */
export async function prepareRestore(site: Site, stack: Stack): Promise<PreparedRestore> {
  const { traffic, volume, volumeKey: id } = stack;
  const { History, LastBackup, Running } = await site.managers.read("GET /skep/v1/volumes/:id", {
    id,
  });
  if (LastBackup === undefined) throw new Error(`${volume} has no backup`);
  const lastEnd = Running === undefined ? History[0]?.EndedAt : undefined;
  const storedMs = lastEnd === undefined ? Date.now() : Date.parse(lastEnd);
  await readItems(site, stack);
  const later = site.evidence.requests[traffic].findLast(
    (request) => request.sentAtMs > storedMs && isAcknowledged(request),
  );
  const backupMs = Date.parse(LastBackup.Time) - DUMP_LEAD_MS;
  return {
    words: ["backup", "restore", "--yes", "--id", LastBackup.ID.slice(0, SHORT_ID), volume],
    span: { traffic, backupMs, fromMs: Date.now(), untilMs: Infinity },
    async contradiction() {
      const { items } = await readItems(site, stack);
      const isThere = later !== undefined && items.includes(later.item);
      return isThere ? `the later item ${later.item} is still there` : undefined;
    },
  };
}
