import * as fc from "fast-check";
import { expect, test } from "vitest";

import { Differ, type Patch, patched } from "./patch.js";

const differ = new Differ((one) =>
  typeof one === "object" ? JSON.stringify(one && "id" in one ? one.id : undefined) : one,
);

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(1, 2, "a", null),
    fc.array(tie("value"), { maxLength: 12 }),
    fc.dictionary(fc.constantFrom("id", "x", "constructor", "__proto__"), tie("value")),
  ),
}));

function overWire<T>(sent: T): T {
  return JSON.parse(JSON.stringify(sent)) as T;
}

test("a patch leads from any value to any other, and changes neither", async () => {
  const property = fc.property(value, value, (one, other) => {
    const [before, after] = [overWire(one), overWire(other)];
    const patch = differ.between(before, after);
    const result = patch === undefined ? before : patched(before, overWire(patch));
    expect(result).toEqual(after);
    expect([before, after]).toEqual([overWire(one), overWire(other)]);
    expect(differ.between(after, overWire(after))).toBeUndefined();
  });
  await fc.assert(property, { numRuns: 2_000 });
});

test("its size follows from the changes, and the rest is shared", () => {
  const before = Array.from({ length: 10_000 }, (_, id) => ({ id, tags: ["a", "b"] }));
  const after = before
    .with(5_000, { id: 5_000, tags: ["b", "c"] })
    .toSpliced(7, 2, { id: -1, tags: [] });
  const patch = differ.between(before, after) as Patch;
  expect(patch).toEqual({
    edits: [
      { keep: 7 },
      { add: [{ id: -1, tags: [] }] },
      { drop: 2 },
      { keep: 4_991 },
      { change: { fields: { tags: { edits: [{ drop: 1 }, { keep: 1 }, { add: ["c"] }] } } } },
    ],
  });
  expect((patched(before, patch) as unknown[]).at(-1)).toBe(before.at(-1));
});
