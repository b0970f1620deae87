/**
 * Suppresses `down` when many nodes become silent at once, because then the manager itself is
 * probably disconnected. Waiting prevents a network failure of the manager from rescheduling the
 * whole cluster.
 */

export interface ContactSummary {
  /** Number of nodes that should send messages. */
  readonly expected: number;
  /** The silent nodes that have been silent for longer than their limit. */
  readonly due: number;
  /**
   * The nodes in `due`, and those within one heartbeat of their limit: they became silent at the
   * same time.
   */
  readonly silent: number;
  /** The other nodes that have sent a message within their last two heartbeats. */
  readonly fresh: number;
  /** Whether a majority of managers responded recently; always `fresh` for a single manager. */
  readonly quorum: "fresh" | "stale";
}

/** Which silent nodes may be marked down. */
export type Down = "allow" | "if-unreachable" | "suppress";

/** In a smaller cluster a third is a single node, which may well have failed. */
const MIN_NODES = 6;
const MAX_SUPPRESSION_MS = 5_000;
/**
 * A large cluster waits longer for the nodes that witnesses have not found unreachable: they probe
 * in turns.
 */
const PROBING_PER_NODE_MS = 50;
/**
 * The suppression is this short if at least half of the nodes respond throughout: then a rack has
 * failed, not the manager. Fewer responding nodes may just be those on the manager's own host.
 */
const MIN_SUPPRESSION_MS = 1_000;
/**
 * The suppression lasts this much longer once the other nodes respond again: then the manager's
 * network was at fault, and the remaining nodes may need a second or more to reconnect.
 */
const RECONNECT_MS = 2_000;

export class MassFailureGuard {
  /** Start of the current suppression. */
  #sinceMs: number | undefined;
  /** The time since when all nodes that are not silent have responded without a gap. */
  #othersRespondSinceMs: number | undefined;
  /** The last time when more than a third of the nodes did not respond. */
  #lastOutageMs = Number.NEGATIVE_INFINITY;

  decide(contact: ContactSummary, nowMs: number): Down {
    const { due, expected, fresh, silent } = contact;
    if (doOthersRespond(contact)) this.#othersRespondSinceMs ??= nowMs;
    else this.#othersRespondSinceMs = undefined;
    if (exceedsThird(expected - fresh, expected)) this.#lastOutageMs = nowMs;
    // One suppression per incident: it ends when all silent nodes have returned or are down.
    if (silent === 0) this.#sinceMs = undefined;
    if (due > 0 && this.#isSuspicious(contact, nowMs)) this.#sinceMs ??= nowMs;
    if (this.#sinceMs === undefined) return "allow";
    if (nowMs < this.#endMs(contact, this.#sinceMs, MAX_SUPPRESSION_MS)) return "suppress";
    const probedMs = this.#endMs(contact, this.#sinceMs, expected * PROBING_PER_NODE_MS);
    return nowMs < probedMs ? "if-unreachable" : "allow";
  }

  #isSuspicious({ silent, expected }: ContactSummary, nowMs: number): boolean {
    return exceedsThird(silent, expected) || nowMs - this.#lastOutageMs < RECONNECT_MS;
  }

  #endMs({ silent, expected }: ContactSummary, sinceMs: number, maxMs: number): number {
    const maxEndMs = sinceMs + maxMs;
    const minEndMs = sinceMs + MIN_SUPPRESSION_MS;
    if (!exceedsThird(silent, expected)) {
      return Math.min(maxEndMs, Math.max(minEndMs, this.#lastOutageMs + RECONNECT_MS));
    }
    const respondingSinceMs = this.#othersRespondSinceMs;
    if (respondingSinceMs === undefined) return maxEndMs;
    return respondingSinceMs <= sinceMs
      ? minEndMs
      : Math.min(maxEndMs, respondingSinceMs + RECONNECT_MS);
  }
}

function exceedsThird(count: number, expected: number): boolean {
  return expected >= MIN_NODES && count * 3 > expected;
}

function doOthersRespond({ expected, silent, fresh, quorum }: ContactSummary): boolean {
  const others = expected - silent;
  return quorum === "fresh" && others * 2 >= expected && fresh === others;
}
