import { expect, test } from "vitest";

import { lostRows, parseRecord, silentWriters, worstGapMs } from "./judge.js";

const RECORD = parseRecord("a/steady/1 10 20\na/steady/2 30 900\na/reconnecting/1 200 210\na/ste");

test("only an acknowledged row can be lost", () => {
  expect(lostRows(RECORD, ["a/steady/1", "a/steady/3", "a/reconnecting/1"])).toEqual([
    "a/steady/2",
  ]);
});

test("the late acknowledgement of an earlier row does not show that a writer has resumed", () => {
  expect(silentWriters(RECORD, ["a", "b"], 100)).toEqual([
    "a/steady",
    "b/steady",
    "b/reconnecting",
  ]);
});

test("a gap ends with the acknowledgement of any writer", () => {
  expect([0, 800].map((sinceMs) => worstGapMs(RECORD, sinceMs))).toEqual([690, 100]);
});

test("a damaged record is refused", () => {
  expect(() => parseRecord("a/steady/1 10\n")).toThrow("damaged");
});
