import { expect, test } from "vitest";

import { parseAccounts } from "./accounts.js";

const HASH = `$2y$05$${"a".repeat(53)}`;

test.each([
  [" Ann O'Neil ", ["Ann O'Neil"]],
  ["CORP\\jürgen", ["CORP\\jürgen"]],
  ["Rene\u0301e", ["Rene\u0301e", "Ren\u00e9e"]],
])("the user %j signs in as %j", (user, names) => {
  const accounts = parseAccounts("users", `# staff\r${user}:${HASH}\r\n`);
  expect(accounts.map(({ username }) => username)).toEqual(names);
});

test.each([
  [" ", "is not USER:HASH"],
  ["a:b", "is not USER:HASH"],
  ["j\ufffdrgen", "is not in UTF-8"],
  ["{env.HOME}", "has a brace"],
  ["a\tb", "has a brace or an invisible character"],
])("the user %j is refused", (user, problem) => {
  expect(() => parseAccounts("users", `\n${user}:${HASH}`)).toThrow(
    `line 2 of the secret users ${problem}`,
  );
});
