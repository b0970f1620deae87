import * as fc from "fast-check";
import { expect, test } from "vitest";

import { DAY_MS, HOUR_MS } from "../core/time.js";
import { type Cron, cronProblem, nextTimeMs } from "./cron.js";

const BERLIN = "Europe/Berlin";

function nextThree(cron: Cron, after: string): string {
  let atMs = Date.parse(after);
  return Array.from({ length: 3 }, () => {
    atMs = nextTimeMs(cron, atMs) ?? NaN;
    return new Date(atMs).toISOString().slice(5, 19);
  }).join(" ");
}

test.each([
  ["30 2 * * *", "2027-03-27T02:30Z", "03-28T02:30:00 03-29T02:30:00 03-30T02:30:00"],
  ["5/20 * * * * ?", "2027-01-01T00:00Z", "01-01T00:00:05 01-01T00:00:25 01-01T00:00:45"],
  ["0 4 */1 * 1", "2027-01-01T00:00Z", "01-04T04:00:00 01-11T04:00:00 01-18T04:00:00"],
  ["0 4 */9 * 1", "2027-01-01T00:00Z", "01-01T04:00:00 01-04T04:00:00 01-10T04:00:00"],
  [" @weekly ", "2027-01-01T00:00Z", "01-03T00:00:00 01-10T00:00:00 01-17T00:00:00"],
  ["@every 1h30m", "2027-01-01T00:10Z", "01-01T01:30:00 01-01T03:00:00 01-01T04:30:00"],
])("%s after %s, in UTC", (expression, after, times) => {
  expect(cronProblem({ expression })).toBeUndefined();
  expect(nextThree({ expression }, after)).toBe(times);
});

test.each([
  ["30 2 * * *", "2027-03-27T00:00Z", "03-27T01:30:00 03-28T01:00:00 03-29T00:30:00"],
  ["30 2 * * *", "2027-10-30T00:00Z", "10-30T00:30:00 10-31T00:30:00 11-01T01:30:00"],
  ["30 2 * * *", "2027-10-31T01:10Z", "11-01T01:30:00 11-02T01:30:00 11-03T01:30:00"],
  ["*/30 * * * *", "2027-10-31T00:10Z", "10-31T00:30:00 10-31T01:00:00 10-31T01:30:00"],
])("%s after %s, when the clocks of Berlin change", (expression, after, times) => {
  expect(nextThree({ expression, timeZone: BERLIN }, after)).toBe(times);
});

/** A day field as robfig/cron reads it, the library of swarm-cronjob. */
function dayField(min: number, max: number) {
  const number = fc.integer({ min, max });
  const term = fc
    .tuple(fc.constantFrom("*", "?", "N", "N-M"), number, number, fc.constantFrom(0, 1, 2, 3, 7))
    .map(([form, a, b, step]) => {
      const isStar = !form.startsWith("N");
      const from = isStar ? min : Math.min(a, b);
      const to = form === "N-M" ? Math.max(a, b) : isStar || step > 0 ? max : from;
      return {
        text: form.replace("N", `${from}`).replace("M", `${to}`) + (step > 0 ? `/${step}` : ""),
        isAny: isStar && step <= 1,
        has: (value: number) => value >= from && value <= to && (value - from) % (step || 1) === 0,
      };
    });
  return fc.array(term, { minLength: 1, maxLength: 2 });
}

test("the day and the weekday select the dates that they select in swarm-cronjob", async () => {
  const seconds = fc.constantFrom("", "0 ");
  await fc.assert(
    fc.property(
      seconds,
      dayField(1, 31),
      dayField(0, 6),
      fc.nat(365),
      (second, days, weekdays, start) => {
        const matches = (date: Date): boolean => {
          const isDay = days.some(({ has }) => has(date.getUTCDate()));
          const isWeekday = weekdays.some(({ has }) => has(date.getUTCDay()));
          const needsBoth = [...days, ...weekdays].some(({ isAny }) => isAny);
          return needsBoth ? isDay && isWeekday : isDay || isWeekday;
        };
        const afterMs = Date.UTC(2027, 0, start);
        let expectedMs = afterMs + DAY_MS;
        while (!matches(new Date(expectedMs))) expectedMs += DAY_MS;
        const fields = [days, weekdays].map((terms) => terms.map(({ text }) => text).join(","));
        const expression = `${second}0 0 ${fields.join(" * ")}`;
        expect(nextTimeMs({ expression }, afterMs), expression).toBe(expectedMs);
      },
    ),
  );
});

test("around a change of the clocks, the next time is later, and the same from any earlier moment", async () => {
  const expressions = fc.constantFrom("30 2 * * *", "*/20 * * * *", "0 * * * *", "15 1-3 * * *");
  const changes = fc.constantFrom("2027-03-28T01:00Z", "2027-10-31T01:00Z");
  const offsets = fc.integer({ min: -2 * HOUR_MS, max: 2 * HOUR_MS });
  await fc.assert(
    fc.property(expressions, changes, offsets, (expression, change, offsetMs) => {
      const cron = { expression, timeZone: BERLIN };
      const afterMs = Date.parse(change) + offsetMs;
      const nextMs = nextTimeMs(cron, afterMs) ?? NaN;
      expect(nextMs).toBeGreaterThan(afterMs);
      expect(nextTimeMs(cron, nextMs - 1)).toBe(nextMs);
    }),
  );
});

test.each([
  [{ expression: "* * *" }, 'invalid schedule "* * *": it needs five fields'],
  [{ expression: "" }, "it needs five fields"],
  [{ expression: "0 0 0 1 1 * 2030" }, "it needs five fields"],
  [{ expression: "2027-01-01T00:00:00" }, "it needs five fields"],
  [{ expression: "61 * * * *" }, '"61 * * * *": Invalid value for minute: 61'],
  [{ expression: "0 0 30 2 *" }, "no date matches it"],
  [{ expression: "@reboot" }, "use @hourly, @daily"],
  [{ expression: "@every 500ms" }, "whole seconds"],
  [{ expression: "@every day" }, "such as 90s"],
  [{ expression: "@daily", timeZone: "Berlin" }, 'unknown time zone "Berlin"'],
  [{ expression: "@daily", timeZone: "" }, 'unknown time zone ""'],
])("%j is refused", (cron, message) => {
  expect(cronProblem(cron)).toContain(message);
});
