/** The limits of a service's routes. An option of a route with the same name takes precedence. */
import { GIB, KIB, MIB } from "../../../core/bytes.js";
import { HOUR_MS } from "../../../core/time.js";
import { group } from "../setting.js";
import { durationUpTo, type Syntax } from "../syntax.js";

const TIMEOUT_LENGTH = durationUpTo(24 * HOUR_MS, "a duration from 100ms to 24h, or off", 100);

const TIMEOUT: Syntax<number> = {
  ...TIMEOUT_LENGTH,
  parse: (text) => (text === "off" ? 0 : TIMEOUT_LENGTH.parse(text)),
};

const UNIT_BYTES: Readonly<Record<string, number>> = { k: KIB, m: MIB, g: GIB };

/** The units are binary, as in Docker's flags. */
const SIZE: Syntax<number> = {
  expected: "a size such as 512k or 10m, or 0 for no limit",
  notation: "bytes",
  parse(text) {
    const [, digits, unit = ""] = /^(\d{1,15})(?:([kmg])i?)?b?$/.exec(text.toLowerCase()) ?? [];
    const bytes = Number(digits) * (UNIT_BYTES[unit] ?? 1);
    return Number.isSafeInteger(bytes) ? bytes : undefined;
  },
};

export const ROUTE_LIMITS = group(
  {
    title: "Limits of routes",
    page: "guides/https.md",
    place: "service",
    labelPrefix: "skep.route-limits",
    flagPrefix: "route",
    compose: { section: "service", key: "x-route-limits" },
    unknown: "refused",
  },
  {
    timeout: {
      summary: "Answer 504 if a task has not begun its response within this time",
      syntax: TIMEOUT,
      role: "operator",
    },
    maxBody: {
      summary: "Answer 413 to a request whose body is larger than this",
      syntax: SIZE,
      role: "operator",
    },
  },
);
