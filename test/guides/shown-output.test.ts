import { expect, test } from "vitest";

import { finalScreen } from "./final-screen.js";
import { matchOutput } from "./shown-output.js";

test.each([
  ["a\nb", "a\nb", "a\nb"],
  ["a\nb", "b\na", "b\na"],
  ["a\n…\nd", "a\nb\nc\nd", "a\n…\nd"],
  ["…\nb\n…", "b", "…\nb\n…"],
  [
    "p8bxzya59nyf db.1 host2 Running 7 seconds ago\n…",
    "lczhtp8p0f8s  db.3  host1  Running about a minute ago\nb",
    "lczhtp8p0f8s  db.3  host1  Running about a minute ago\n…",
  ],
])("%j shows %j", (shown, printed, refreshed) => {
  expect(matchOutput(shown, printed)).toBe(refreshed);
});

test.each([
  ["", "a"],
  ["a", "a\nb"],
  ["b", "a\nb"],
  ["a\nb", "a"],
  ["a\n…\na", "a"],
  ["…\na\nc\n…", "a\nb\nc"],
  ["…\nb\n…\na\n…", "a\nb"],
  ["web 3/3", "web 2/3"],
  ["host1 Ready", "host1 Down"],
  ["web.1 nginx:1.27", "web.1 nginx:1.28"],
])("%j does not show %j", (shown, printed) => {
  expect(matchOutput(shown, printed)).toBeUndefined();
});

test("the final screen has only the last state of redrawn lines", () => {
  const rows = (state: string): string => `\r\u001B[2Kweb: ${state}\r\n\r\u001B[2Kdb: ${state}\r\n`;
  const written = `Plan\r\n${rows("new")}\u001B[2A${rows("done")}waiting\r\u001B[2Kend\r\n`;
  expect(finalScreen(written)).toBe("Plan\nweb: done\ndb: done\nend");
});
