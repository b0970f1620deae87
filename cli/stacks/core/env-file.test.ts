import { expect, test } from "vitest";

import { type EnvFile, parseEnvFile } from "./env-file.js";
import type { Variables } from "./interpolate.js";
import { Problems } from "./problems.js";

const CALLER = new Map([["HOST", "caller"]]);

function parse(text: string, options: Partial<EnvFile> = {}): Variables {
  const source = { file: "app.env", variables: CALLER, problems: new Problems() };
  return parseEnvFile(text, { ...source, format: "compose", ...options });
}

test.each([
  ["A=b", "b"],
  ["export A = b ", "b"],
  ["A: b", "b"],
  ["A=", ""],
  ["A", undefined],
  ["A=b\nA", "b"],
  ["A=b # comment", "b"],
  ["A=b# text", "b# text"],
  ["A=#ff0000", "#ff0000"],
  ["A=a#b #c", "a#b"],
  ['A="b # text" # comment', "b # text"],
  ['A="x\\ty\\"\\\\ \\z"', 'x\ty"\\ \\z'],
  ["A='$HOST ${HOST}'", "$HOST ${HOST}"],
  ["A='it\\'s'", "it's"],
  ["A=x\\ty", "x\\ty"],
  ["A=$HOST/${NONE:-b}", "caller/b"],
  ['A="$HOST \\$HOST"', "caller $HOST"],
  ['A="first\nsecond"\nB=c', "first\nsecond"],
  ["# comment\n\n  A=b\n", "b"],
  ["B=c\nA=$B", "c"],
  ["HOST=file\nA=$HOST", "caller"],
])("%j", (text, value) => {
  expect(parse(text).get("A")).toBe(value);
});

test("a quoted value over several lines ends before the next name", () => {
  const entries = parse('A="1\n2"\nB=3\nC=4');
  expect([...entries]).toEqual([
    ["A", "1\n2"],
    ["B", "3"],
    ["C", "4"],
  ]);
});

test.each([
  ['A="1\n2"\nnot a name=b', "app.env:3: expected NAME=value"],
  ["\nA=${B", "app.env:2: the value of A has a ${ that begins no variable"],
  ["A=${B:?set it}", "app.env:1: the variable B is required: set it"],
  ["\nA='open", "app.env:2: a value that begins with ' must end with '"],
  ['A="-a" "-b"\nB="c"', 'app.env:1: a value that begins with " must end with "'],
])("%j is refused, with its line", (text, message) => {
  expect(() => parse(text)).toThrow(message);
});

test("a password with a dollar sign gives a warning", () => {
  const problems = new Problems();
  expect(parse("\nA=top$secret", { problems }).get("A")).toBe("top");
  expect(problems.warnings).toEqual([
    "app.env:2: the value of A has a variable that is not set (write it in single quotes to keep $)",
  ]);
});

test("a comment after a tab, which Compose keeps, gives a warning", () => {
  const problems = new Problems();
  expect(parse("A=b\t# c", { problems }).get("A")).toBe("b");
  expect(problems.warnings.join()).toContain("app.env:1: Compose takes a comment after a tab");
});

test.each([
  ["raw", '# comment\n A="b" # $c \nB\nHOST', { A: '"b" # $c ', HOST: "caller" }],
  ["raw", "A=1\nB=2\nA=3", { B: "2", A: "3" }],
  ["literal", 'export A = "$HOST\\n" # comment\nB=$b # c', { A: "$HOST\\n", B: "$b" }],
  ["literal", `A='a\\'\nB="b"#c"`, { A: "a\\", B: 'b"#c' }],
] as const)("the format %s reads %j", (format, text, expected) => {
  expect([...parse(text, { format })]).toEqual(Object.entries(expected));
});

test.each([
  ["raw", "=secret", /^app.env:1: expected NAME=value$/],
  ["raw", "export A=secret", /^app.env:1: expected NAME=value, without white space in the name$/],
  ["literal", "secret", /^app.env:1: expected NAME=value$/],
] as const)("the format %s refuses %j", (format, text, message) => {
  expect(() => parse(text, { format })).toThrow(message);
});

test.each([
  ["compose", 'A="top\\by"', "escape"],
  ["compose", 'A="top\\0101"', "escape"],
  ["compose", "A=\u00a0top", "white space"],
  ["literal", "A=top #1", "comment"],
  ["literal", 'A="top" #1"', "comment"],
] as const)("the format %s warns of %j, which 0.3.0 read in another way", (format, text, cause) => {
  const problems = new Problems();
  parse(text, { format, problems });
  expect(problems.warnings).toEqual([expect.stringMatching(`^app.env:1: .* of A .*${cause}`)]);
  expect(problems.warnings.join()).not.toContain("top");
});

test.each([
  ["compose", "A=\"\\\\b\\n\\$\" # c\nB=\\b # c\nC='\\b'"],
  ["literal", 'A="\\b #1" \nB=a#1 '],
] as const)("the format %s does not warn of %j", (format, text) => {
  const problems = new Problems();
  parse(text, { format, problems });
  expect(problems.warnings).toEqual([]);
});
