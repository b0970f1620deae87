/** Which peers' encrypted packets arrive, from the kernel's counters. */
import { SECOND_MS } from "../../../../shared/core/time.js";

export const PROBE_PERIOD_MS = 10 * SECOND_MS;
/** Three probes in a row are lost. */
const SILENCE_MS = 3.5 * PROBE_PERIOD_MS;

interface PeerRecord {
  /** Undefined until the counters have been read for this peer. */
  readonly packets: number | undefined;
  /** When its counters last grew, or else when it became a peer. */
  readonly sinceMs: number;
  readonly wasHeard: boolean;
}

/** The keys are the peers' addresses. */
export type HeardPeers = ReadonlyMap<string, PeerRecord>;

export function withPeers(known: HeardPeers, peers: readonly string[], nowMs: number): HeardPeers {
  const unknown = { packets: undefined, sinceMs: nowMs, wasHeard: false };
  return new Map(peers.map((peer) => [peer, known.get(peer) ?? unknown]));
}

/** The first reading proves nothing, because its packets may be from before a restart. */
export function withCounters(
  known: HeardPeers,
  received: ReadonlyMap<string, number>,
  nowMs: number,
): HeardPeers {
  const after = new Map<string, PeerRecord>();
  for (const [peer, record] of known) {
    const packets = received.get(peer) ?? 0;
    const hasGrown = record.packets !== undefined && packets > record.packets;
    after.set(
      peer,
      hasGrown ? { packets, sinceMs: nowMs, wasHeard: true } : { ...record, packets },
    );
  }
  return after;
}

/** @param situation a switch waits for a first packet, while a new peer otherwise gets some time */
export function unheardPeers(
  known: HeardPeers,
  nowMs: number,
  situation: "steady" | "switch",
): string[] {
  const needsProof = situation === "switch";
  return [...known]
    .filter(
      ([, { sinceMs, wasHeard }]) => nowMs - sinceMs > SILENCE_MS || (needsProof && !wasHeard),
    )
    .map(([peer]) => peer);
}
