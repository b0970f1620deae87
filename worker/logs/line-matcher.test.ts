import { setImmediate } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import type { LogLine } from "../../shared/model/task-log.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { LineMatcher } from "./line-matcher.js";

test("a pattern that takes for ever fails for its reader, and does not block the event loop", async () => {
  const matcher = new LineMatcher(new ManualClock());
  onTestFinished(() => matcher.close());
  const text = Buffer.from(`${"a".repeat(60)}!\n`);
  const lines: LogLine[] = [{ stream: "stdout", time: "", attributes: "", text }];
  const reader = new AbortController().signal;

  const slow = matcher.filter("(a+)+$", lines, reader);
  expect(await Promise.race([slow, setImmediate("not blocked")])).toBe("not blocked");
  await expect(slow).rejects.toThrow("takes too long");
  await expect(matcher.filter("(a+)+$", [], reader)).rejects.toThrow("takes too long");
  expect(await matcher.filter("!$", lines, new AbortController().signal)).toEqual(lines);
});
