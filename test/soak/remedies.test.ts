import { expect, test } from "vitest";

import { commandsIn, stopsNothing } from "./remedies.js";

test.each([
  [
    "Remove the cause, and run `skep backup run data` and then `skep backup verify data`.",
    ["backup run data", "backup verify data"],
  ],
  [
    "Find the cause with `skep service logs web`. If it is the last update, run `skep rollback 3`.",
    ["service logs web"],
  ],
  ["If the former images can read the present data, undo it: `skep rollback 3`.", ["rollback 3"]],
  [
    "Otherwise check `systemctl status skepd` there. If it is gone for good, run `skep node rm a`.",
    [],
  ],
  [
    "To look at the files, run `skep volume backup a kept.tar`. If you need nothing of them, run `skep volume rm a b`. To return to them, run `skep volume revert a`.",
    ["volume backup a kept.tar", "volume rm a b"],
  ],
  ["Unless it leaks, raise its limit with `skep service update --limit-memory 1G web`.", []],
  ["Run `skep backup setup --password-file FILE REPOSITORY`.", []],
])("%s", (remedy, commands) => {
  expect(commandsIn(remedy).map((words) => words.join(" "))).toEqual(commands);
});

test.each([
  ["service logs web", true],
  ["history -p shop", true],
  ["volume rm data.kept-1", true],
  ["volume revert --copy 1 data", false],
  ["rollback 3", false],
  ["service rm logs", false],
])("`skep %s` stops nothing: %s", (line, expected) => {
  expect(stopsNothing(line.split(" "))).toBe(expected);
});
