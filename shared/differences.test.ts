import { expect, test } from "vitest";

import { differences, findDifferences } from "./differences.js";
import { earlierDifference } from "./model/earlier-releases.js";

test.each<[string, unknown, unknown, string[]]>([
  ["nothing", { a: 1, b: [1] }, { b: [1], a: 1 }, []],
  ["the order of keys in an entry", { L: [{ a: 1, b: 2 }] }, { L: [{ b: 2, a: 1 }] }, []],
  ["a value", { C: { Image: "v1" } }, { C: { Image: "v2" } }, ["~ C.Image: v1 → v2"]],
  ["an added value", {}, { F: 1 }, ["+ F: 1"]],
  ["an empty value", {}, { F: "" }, ["+ F"]],
  ["a value with brackets", {}, { Args: ["a"] }, ['+ Args: ["a"]']],
  ["an entry with separators", {}, { Env: ["A=b: [c]\n→ d"] }, ["+ Env[A=b: [c]\n→ d]"]],
  ["a removed value", { F: { G: true } }, {}, ["- F.G: true"]],
  [
    "variables, in any order",
    { Env: ["A=1", "B=2"] },
    { Env: ["B=2", "A=3"] },
    ["- Env[A=1]", "+ Env[A=3]"],
  ],
  [
    "a command line, whose order matters",
    { Args: ["a", "b"] },
    { Args: ["b", "a"] },
    ['~ Args: ["a","b"] → ["b","a"]'],
  ],
])("%s", (_, before, after, lines) => {
  expect(differences(before, after, "shown")).toEqual(lines);
  // Earlier managers answer with the lines alone.
  expect(lines.map(earlierDifference)).toEqual(findDifferences(before, after));
});

test.each([
  [{ Env: ["A: s3/cr+et="] }, "+ Env[A: (hidden)]"],
  [{ Env: ["A:s3cret=", "A s3cret"] }, "+ Env[A: (hidden)]"],
  [{ Env: ["A:s3cret==", "A:postgres://a:s3cret@db?ssl=1"] }, "+ Env[A: (hidden)]"],
  [{ Env: ["Logging:Level=s3cret"] }, "+ Env[Logging:Level]"],
  [{ Labels: { "aws:team": "s3cret" } }, "+ Labels.aws:team: (hidden)"],
  [{ Labels: { "a:s3cret": "" } }, "+ Labels.a: (hidden)"],
  [{ Labels: { "a: s3cret": "" } }, "+ Labels.a: (hidden)"],
  [{ Mounts: [{ Labels: { "a: s3cret": "" } }] }, '+ Mounts[{"Labels":{"a":"(hidden)"}}]'],
])("%j shows its whole name, but no value within that name", (after, line) => {
  expect(differences({}, after)).toEqual([line]);
});
