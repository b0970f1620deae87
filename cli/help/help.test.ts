import { expect, test } from "vitest";

import { allCommands, checkCall, skepCallsIn } from "../../test/setup/command-lines.js";
import { COMMAND_TREE } from "../command-tree.js";
import { CAVEATS } from "./caveats.js";
import { EXAMPLES, examplesOf } from "./examples.js";
import { GET_STARTED, SITE_COMMANDS, SUBJECTS } from "./first-page.js";
import { FOREIGN_COMMANDS } from "./suggestions.js";

const FOR_SITE = Object.values(SITE_COMMANDS).flatMap((purposes) => Object.keys(purposes));

test.each(FOR_SITE)("the first page names %s, which is a command", async (name) => {
  expect((await allCommands()).map(([path]) => path)).toContain(`skep ${name}`);
});

test("the full help lists each group, and each command outside of groups, once", () => {
  const outsideGroups = FOR_SITE.filter((name) => !name.includes(" "));
  const listed = [...outsideGroups, ...Object.values(SUBJECTS).flat()];
  expect(listed.toSorted()).toEqual(COMMAND_TREE.map(({ name }) => name).toSorted());
});

test("every command has an example", async () => {
  const paths = (await allCommands()).map(([path]) => path);
  expect(paths.filter((path) => examplesOf(path).length === 0)).toEqual([]);
});

test("every caveat belongs to a command", async () => {
  const paths = (await allCommands()).map(([path]) => path);
  expect(Object.keys(CAVEATS).filter((key) => !paths.includes(`skep ${key}`))).toEqual([]);
});

test.each([...GET_STARTED, ...EXAMPLES])("the example parses: %s", async (_comment, line) => {
  const calls = skepCallsIn(line);
  expect(calls).toHaveLength(1);
  await checkCall(calls[0]!);
});

test.each([...FOREIGN_COMMANDS])("%s suggests a command that exists", async (word, meant) => {
  await expect(checkCall([word])).rejects.toThrow("no command");
  await checkCall(meant.split(" "));
});

test.each([
  ["skep service list --bogus", "unknown flag"],
  ["cat file | skep secret create", "does not take 0 arguments"],
  ["skep ps && skep service bogus # skep ps", "no command bogus"],
])("the check of examples refuses %s", async (line, reason) => {
  await expect(Promise.all(skepCallsIn(line).map(checkCall))).rejects.toThrow(reason);
});
