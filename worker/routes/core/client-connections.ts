/**
 * Which connections to a router may be about to send a request. The kernel cannot see requests inside TLS,
 * so the rules go by the number and the times of a connection's packets.
 */

export interface ClientConnection {
  /** The addresses and ports of both ends. */
  readonly id: string;
  /** The time since data was last sent or received. */
  readonly silentMs: number;
  /** The packets with data, in both directions. */
  readonly segments: number;
  /** Bytes that have arrived, and that Caddy has not read. */
  readonly unreadBytes: number;
}

/** A client that has been silent for this long counts as idle. Browsers open connections that they never use. */
export const IDLE_MS = 1_000;

/** A TLS handshake takes fewer packets than this, even with a long chain of certificates. */
const HANDSHAKE_SEGMENTS_MAX = 16;

/** Whether Caddy has data to read from the connection, or data has just been sent or received. */
export function isActive({ silentMs, unreadBytes }: ClientConnection): boolean {
  return unreadBytes > 0 || silentMs < IDLE_MS;
}

/** Whether Caddy may still have to read the connection's first request. */
export function isOpening(connection: ClientConnection): boolean {
  return isActive(connection) && connection.segments <= HANDSHAKE_SEGMENTS_MAX;
}

/** @param listing of `ss --no-header --tcp --info --options`, which indents a second line for each socket */
export function parseConnections(listing: string): ClientConnection[] {
  const entries = listing.split(/\n(?=\S)/).filter((entry) => entry.trim() !== "");
  return entries.map(parseConnection);
}

function parseConnection(entry: string): ClientConnection {
  const [state, unread, , local = "", peer = ""] = entry.split(/\s+/, 5);
  const id = `${local} ${peer}`;
  if (state === "SYN-RECV") {
    // A half-open connection has no times, but the kernel repeats its answer after a second.
    const wasRepeated = /timer:\(\w+,[^,]*,[1-9]/.test(entry);
    return { id, silentMs: wasRepeated ? IDLE_MS : 0, segments: 0, unreadBytes: 0 };
  }
  return {
    id,
    silentMs: Math.min(field(entry, "lastsnd"), field(entry, "lastrcv")),
    segments: field(entry, "data_segs_in") + field(entry, "data_segs_out"),
    unreadBytes: Number(unread),
  };
}

/** `ss` leaves out the fields that are 0. */
function field(entry: string, name: string): number {
  const [, value = "0"] = new RegExp(` ${name}:(\\d+)`).exec(entry) ?? [];
  return Number(value);
}
