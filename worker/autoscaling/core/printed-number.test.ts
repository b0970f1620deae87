import { expect, test } from "vitest";

import { printedNumber } from "./printed-number.js";

const mask = (text: string): string => text.replaceAll("hunter22", "(hidden)");

test.each([
  ["12\n", 12],
  ["      0\r\n\r\n", 0],
  ["2.5", 2.5],
  ["Warning: a password on the command line is not safe.\n7\n", 7],
  [" count\n-------\n    31\n(1 row)\n", 31],
])("%j is %d", (output, Value) => {
  expect(printedNumber(output, mask)).toEqual({ Value });
});

test.each([
  ["", "nothing"],
  ["-1\n", '"-1"'],
  ["NaN", '"NaN"'],
  ["ERR 3 jobs", '"ERR 3 jobs"'],
  ["\u001b[1mwrong password hunter22", '"[1mwrong password (hidden)"'],
])("%j is no number", (output, shown) => {
  const Failure = `the command prints ${shown} instead of a number of 0 or more`;
  expect(printedNumber(output, mask)).toEqual({ Failure });
});
