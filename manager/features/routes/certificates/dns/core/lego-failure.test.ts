/** `test/nightly/routes/dns-challenges.test.ts` has the failures that Knot and Pebble can cause. */
import { expect, test } from "vitest";

import { HOUR_MS } from "../../../../../../shared/core/time.js";
import { legoFailure } from "./lego-failure.js";

const AT = "2026/01/01 00:00:00";
const VARIABLES = new Map(
  Object.entries({ A_PASSWORD: "p&ss", A_TOKENS: "a.org:0123456789", A_TTL: "60" }),
);
const acme = (status: number, type: string, detail: string): string =>
  `Could not obtain certificates:\n\tacme: error: ${status} :: POST :: https://ca.test/new :: urn:ietf:params:acme:error:${type} :: ${detail}`;

test.each([
  [
    acme(429, "rateLimited", "retry after 2026-01-01 02:00:00 UTC: see"),
    { kind: "rate-limited", retryAfterMs: 2 * HOUR_MS },
  ],
  [acme(400, "accountDoesNotExist", "unknown"), { lost: "account" }],
  [
    acme(400, "rejectedIdentifier", "no\u001B way"),
    { kind: "refused", problem: "the authority answered: no way" },
  ],
  ["Could not create client: get directory: connection refused", { kind: "unavailable" }],
  [
    "POST https://ca.test/new giving up after 6 attempt(s): unexpected HTTP status 503",
    { kind: "unavailable" },
  ],
  ["flag provided but not defined: -path", { problem: expect.stringContaining("lego 4") }],
  [
    'p&ss p%26ss 0123456789 "/set?signature=abc" 60',
    { problem: 'lego failed: *** *** *** "/set?***" 60' },
  ],
])("%j", (entry, expected) => {
  const log = `exit status 1\n${AT} [INFO] earlier\n${AT} ${entry}\n`;
  expect(legoFailure(log, VARIABLES, Date.UTC(2026, 0, 1))).toMatchObject(expected);
});

test.each([500, 50_000])("an error of %d characters keeps its beginning and its end", (length) => {
  const log = `${AT} ${acme(400, "dns", `first ${"x".repeat(length)} the cause`)}`;
  const { problem } = legoFailure(log, VARIABLES, 0);
  expect(problem).toMatch(/^the authority answered: first x.*x the cause$/);
  expect(problem.includes("…")).toBe(length > 500);
  expect(problem.length).toBeLessThan(2_000);
});
