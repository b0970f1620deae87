import { expect, test } from "vitest";

import { printUnlockKey } from "./unlock-instructions.js";

test.each([
  ["without autolock, nothing", [""], []],
  ["a key once", ["a", "a"], ["a"]],
  ["also a key that was rotated meanwhile", ["a", "b", "b"], ["a", "b"]],
])("prints %s", async (_what, answers, expected) => {
  const printed: string[] = [];
  const context = {
    client: { request: () => Promise.resolve({ UnlockKey: answers.shift() }) },
    stdout: { write: (text: string) => printed.push(text) },
  } as unknown as Parameters<typeof printUnlockKey>[0];
  expect(await printUnlockKey(context, (key) => key)).toBe(expected.length > 0);
  expect([printed, answers]).toEqual([expected, []]);
});
