/** Returns "expires on DAY" or "expired on DAY". */
export function describeExpiry(notAfterMs: number, nowMs: number): string {
  const day = new Date(notAfterMs).toISOString().replace(/T.*/, "");
  return `${nowMs < notAfterMs ? "expires" : "expired"} on ${day}`;
}
