import { expect, test, vi } from "vitest";

import { type Logger, silentLogger } from "../ports/logger.js";
import { AssertionError } from "./assert.js";
import { isBug, reportingBugs } from "./bugs.js";
import { UnavailableError } from "./cluster-error.js";

test.each([
  ["a failed assertion", new AssertionError("broken"), true],
  ["an error of the language", new TypeError("not a function"), true],
  ["a wrapped bug", new Error("the loop failed", { cause: new RangeError("too deep") }), true],
  ["a translated error", new UnavailableError("away", { cause: new TypeError("fetch") }), false],
  ["a system error", Object.assign(new Error("no space"), { code: "ENOSPC" }), false],
  ["an abort", AbortSignal.abort().reason, false],
  ["text", "TypeError", false],
])("whether %s is a bug", (_case, error: unknown, expected) => {
  expect(isBug(error)).toBe(expected);
});

test("a bug is logged as an error and reported, from any level, field and child", () => {
  const [debug, error, onBug] = [vi.fn(), vi.fn(), vi.fn()];
  const inner: Logger = { ...silentLogger, debug, error, child: () => inner };
  const logger = reportingBugs(inner, onBug).child({ part: "store" });
  const [bug, away] = [new TypeError("ours"), new UnavailableError("away")];

  logger.debug({ cause: bug }, "rejected");
  logger.debug({ error: away }, "retrying");

  expect(error.mock.calls).toEqual([[{ cause: bug, bug: true, error: bug }, "rejected"]]);
  expect(debug.mock.calls).toEqual([[{ error: away }, "retrying"]]);
  expect(onBug.mock.calls).toEqual([[bug]]);
});
