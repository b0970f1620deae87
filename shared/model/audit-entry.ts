/** An entry of the audit log: one change by a user, or an attempt that was refused. */
import type { AuditOutcome } from "../docker-api/audit.js";

export interface AuditEntry {
  /** Wall clock (ms). Set by the store from the command. */
  readonly atMs: number;
  /** Name of the client's certificate; `local` for the unix socket. */
  readonly user: string;
  readonly role: string;
  /** IP address of the client, or the host whose socket was used. */
  readonly address: string;
  /** The client's `User-Agent`, which is not verified. */
  readonly agent: string;
  /** `create`, `update`, `remove`, or the last part of a request's path. */
  readonly action: string;
  /** `service`, `node`, `container` … */
  readonly objectType: string;
  readonly objectId: string;
  readonly objectName: string;
  /** Names of the changed fields, never their values. */
  readonly fields: string;
  readonly outcome: AuditOutcome;
  /** Equal attempts within a second are one entry. */
  readonly attempts: number;
}

/**
 * Longest value of each text. Together with the number of entries that the log keeps, this limits
 * its size.
 */
const LENGTH_MAX: Readonly<Record<keyof AuditTexts, number>> = {
  user: 64,
  role: 8,
  address: 45,
  agent: 64,
  action: 24,
  objectType: 24,
  objectId: 64,
  objectName: 64,
  fields: 160,
};
const LIMITS = Object.entries(LENGTH_MAX) as [keyof AuditTexts, number][];

type AuditTexts = Omit<AuditEntry, "atMs" | "attempts" | "outcome">;

/** Truncates long texts, and replaces all characters that need more than a byte. */
export function limitedEntry(entry: AuditEntry): AuditEntry {
  const fits = ([name, max]: (typeof LIMITS)[number]): boolean =>
    entry[name].length <= max && /^[\x20-\x7e]*$/.test(entry[name]);
  if (LIMITS.every(fits)) return entry;
  const texts = LIMITS.map(([name, max]) => {
    const text = entry[name].replace(/[^\x20-\x7e]/g, "?");
    return [name, text.length > max ? `${text.slice(0, max - 3)}...` : text];
  });
  return { ...entry, ...(Object.fromEntries(texts) as unknown as AuditTexts) };
}

export type AuditedClient = Pick<AuditEntry, "address" | "agent" | "role" | "user">;
