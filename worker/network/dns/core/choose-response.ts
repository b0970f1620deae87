/**
 * Chooses among the responses of several upstream resolvers, which are queried one after the other
 * without waiting for a slow one to fail. The order of resolv.conf counts: a later resolver may not
 * know an internal zone, or have other addresses for it.
 */

/**
 * Result of a query to one resolver; `failed`: no response, or one that says nothing about the
 * name.
 */
export type Outcome = "pending" | "failed" | "answered";

/** Response codes after which resolvers of the C library ask the next server. */
const FAILURES: ReadonlySet<number> = new Set([2, 4, 5]); // SERVFAIL, NOTIMP, REFUSED

/** @param response with its header (RFC 1035 §4.1.1) */
export function outcomeOf(response: Uint8Array): Outcome {
  return FAILURES.has((response[3] ?? 0) & 0x0f) ? "failed" : "answered";
}

/**
 * @param outcomes in the order of the resolvers; those not queried yet are `pending`
 * @param pending `skip`: a response is used even if earlier resolvers have not responded
 * @returns the position of the response to use, `none` if all failed, or `wait`
 */
export function chooseResponse(
  outcomes: readonly Outcome[],
  pending: "await" | "skip",
): number | "none" | "wait" {
  const first = outcomes.findIndex((outcome) => outcome === "answered");
  const before = first === -1 ? outcomes : outcomes.slice(0, first);
  const isAwaited = before.includes("pending") && (first === -1 || pending === "await");
  if (isAwaited) return "wait";
  return first === -1 ? "none" : first;
}
