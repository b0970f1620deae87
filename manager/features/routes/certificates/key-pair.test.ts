import { expect, test } from "vitest";

import { issuedChain } from "../../../../test/routes/issued-chain.js";
import { readKeyPair } from "./key-pair.js";

const PARTS = { ...(await issuedChain()), namesake: (await issuedChain()).lower };
const joined = (names: string): string =>
  names
    .split(" ")
    .map((name) => PARTS[name as keyof typeof PARTS])
    .join("");

test.each([
  ["leaf", "lower"],
  ["leaf leaf", "lower"],
  ["leaf upper root", "lower"],
  ["leaf namesake", "lower"],
  ["leaf lower root", "upper"],
  ["public lower", "upper"],
  ["leaf lower upper", undefined],
  ["root upper lower public", undefined],
])("the chain '%s' lacks %s", (names, missingIssuer) => {
  expect(readKeyPair(joined(`${names} key`))).toMatchObject({ missingIssuer });
});

test.each(["\n", "\r", " \r\n", "\n\n", "\n  ", " ", "", "\\n"])(
  "a chain is put in order, with %j between its lines",
  (separator) => {
    expect(
      readKeyPair(joined("key upper leaf lower leaf").replaceAll("\n", separator)),
    ).toMatchObject({
      chainPem: joined("leaf lower upper"),
      keyPem: PARTS.key,
    });
  },
);

test("an intermediate that is cut off is missing", () => {
  expect(readKeyPair(joined("key leaf lower").slice(0, -40))).toMatchObject({
    missingIssuer: "lower",
  });
});
