/** The end of a certificate, to follow its name in a sentence. */
export function describeExpiry(notAfterMs: number, nowMs: number): string {
  const day = new Date(notAfterMs).toISOString().replace(/T.*/, "");
  return `${nowMs < notAfterMs ? "expires" : "expired"} on ${day}`;
}
