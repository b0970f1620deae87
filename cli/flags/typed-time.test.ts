import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { describeTime, typedTimeMs } from "./typed-time.js";

const NOW_MS = Date.parse("2027-03-31T15:00:00+02:00");

beforeEach(() => vi.stubEnv("TZ", "Europe/Berlin"));
afterEach(() => vi.unstubAllEnvs());

test.each([
  ["2027-03-31T10:00:00", "2027-03-31T08:00:00Z"],
  ["2027-03-31 10:00", "2027-03-31T08:00:00Z"],
  ["2027-03-31 10:00:07.123456+01", "2027-03-31T09:00:07.123Z"],
  ["2027-03-31 10:00:07 +02:00", "2027-03-31T08:00:07Z"],
  ["2027-03-31 10:00:07 -0500", "2027-03-31T15:00:07Z"],
  ["2027-03-31 10:00:07.250 UTC", "2027-03-31T10:00:07.250Z"],
  ["2027-03-31 10:00 CEST", "2027-03-31T08:00:00Z"],
  ["2027-03-31 06:00 America/New_York", "2027-03-31T10:00:00Z"],
  ["2027-03-01 06:00 America/New_York", "2027-03-01T11:00:00Z"],
  ["14:32", "2027-03-31T12:32:00Z"],
  [" 14:32:07 ", "2027-03-31T12:32:07Z"],
  ["12:32:07 UTC", "2027-03-31T12:32:07Z"],
  ["2:32pm", "2027-03-31T12:32:00Z"],
  ["yesterday 9pm", "2027-03-30T19:00:00Z"],
  ["Yesterday at 23:10", "2027-03-30T21:10:00Z"],
  ["friday 10:00", "2027-03-26T09:00:00Z"],
  ["March 20 10:00", "2027-03-20T09:00:00Z"],
  ["Wed, 31 Mar 2027 10:00:07 GMT", "2027-03-31T10:00:07Z"],
  ["10m", "2027-03-31T12:50:00Z"],
  ["10 minutes ago", "2027-03-31T12:50:00Z"],
  ["1.5 hours ago", "2027-03-31T11:30:00Z"],
  ["1806487200", "2027-03-31T10:00:00Z"],
])("%j is %s in Berlin", (text, expected) => {
  expect(typedTimeMs("at", text, NOW_MS)).toBe(Date.parse(expected));
});

test("after midnight, a late hour is that of the day before", () => {
  const nowMs = Date.parse("2027-01-10T00:10:00+01:00");
  expect(typedTimeMs("at", "23:50", nowMs)).toBe(Date.parse("2027-01-09T23:50:00+01:00"));
});

test.each([
  ["03/04/2027 10:00", "may have the day or the month first"],
  ["3.4.2027 10:00", "may have the day or the month first"],
  ["10:00 Europe/Atlantis", "has an unknown time zone"],
  ["yesterday", "is not a time"],
  ["10:00 or so", "is not a time"],
  ["10:00 to 11:00", "is not a time"],
  ["2027-02-30 25:00", "is not a time"],
  ["", "is not a time"],
])("%j is refused", (text, reason) => {
  expect(() => typedTimeMs("at", text, NOW_MS)).toThrow(reason);
});

test("a time is repeated with its zone", () => {
  expect(describeTime(NOW_MS)).toBe("2027-03-31 15:00:00 +02:00 (2027-03-31 13:00:00 UTC)");
  vi.stubEnv("TZ", "UTC");
  expect(describeTime(NOW_MS + 250)).toBe("2027-03-31 13:00:00.250 UTC");
});
