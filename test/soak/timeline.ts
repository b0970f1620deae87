/** Shows faults, commands, problems and failed requests in the order of their times. */
import { isAcknowledged, type Order } from "../../deploy/demo/shop/orders.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { type Event, type Evidence, TRAFFIC } from "./evidence.js";

/** Failed requests that are closer to each other than this share a line. */
const BURST_GAP_MS = 2 * SECOND_MS;

export function timelineOf({ events, requests }: Evidence): string[] {
  const failures = TRAFFIC.flatMap((traffic) =>
    burstsOf(requests[traffic].filter((request) => !isAcknowledged(request))).map(
      (burst): Event => ({
        atMs: burst[0]!.sentAtMs,
        source: "visitors",
        text: `${traffic} failed: ${describeBurst(burst)}`,
      }),
    ),
  );
  return [...events, ...failures].toSorted((a, b) => a.atMs - b.atMs).map(lineOf);
}

export function lineOf({ atMs, source, text }: Event): string {
  const head = `${clockOf(atMs)}  ${source.padEnd(10)}`;
  return head + text.replaceAll("\n", `\n${" ".repeat(head.length + 2)}`);
}

/** The time is in UTC, as in the logs of the daemons. */
export function clockOf(atMs: number): string {
  return new Date(atMs).toISOString().slice("2026-01-31T".length, -"00Z".length);
}

export function secondsOf(durationMs: number): string {
  return `${(durationMs / SECOND_MS).toFixed(1)} s`;
}

export function burstsOf(requests: readonly Order[]): Order[][] {
  const bursts: Order[][] = [];
  let lastMs = -Infinity;
  for (const request of requests.toSorted((a, b) => a.sentAtMs - b.sentAtMs)) {
    if (request.sentAtMs - lastMs > BURST_GAP_MS) bursts.push([]);
    bursts.at(-1)!.push(request);
    lastMs = request.sentAtMs;
  }
  return bursts;
}

export function describeBurst(burst: readonly Order[]): string {
  const counts = new Map<string, number>();
  for (const { outcome } of burst) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  const outcomes = [...counts].map(([outcome, count]) => `${count} × ${outcome}`).join(", ");
  return `${outcomes}, sent until ${clockOf(burst.at(-1)!.sentAtMs)}`;
}
