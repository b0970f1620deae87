import { expect, test } from "vitest";

import { inputsOf, withImages } from "./dockerfile.js";

const SETTINGS = { args: { GIVEN: "given" }, target: undefined, contexts: ["named"] };

test.each([
  ["from \\\n# note\n\n  a as b", ["a"]],
  ["# escape=`\nFROM `\n a\nWORKDIR c:\\\nCOPY --from=b . .", ["a", "b"]],
  ["FROM a AS a\nFROM unused\nFROM b\nCOPY --link --from=A . .", ["b", "a"]],
  ["FROM a AS named\nFROM named", ["named"]],
  ['ARG A="x" GIVEN=no\nFROM ${A}/$GIVEN:${TAG:-${A}1}${NONE:+no}', ["x/given:x1"]],
  ["ARG A=a\nFROM x\nARG A=b\nFROM $A", ["a"]],
  ["FROM a\nRUN --mount=type=bind,from=b,target=/b tool --from=c", ["a", "b"]],
  ["FROM a\nRUN python <<-'END'\nfrom os import path\n\tEND\nCOPY --from=b . .", ["a", "b"]],
  ['FROM a\nRUN echo "x <<END y"\nCOPY --from=b . . \\', ["a", "b"]],
])("%j uses %j", (dockerfile, images) => {
  expect(inputsOf(dockerfile, SETTINGS).images.map(({ text }) => text)).toEqual(images);
});

test("only the names of images are replaced", () => {
  const textWith = (a: string): string => `FROM \\\n ${a} AS b\nRUN --mount=from=${a},dst=/a ls a`;
  const { images } = inputsOf(textWith("a"), SETTINGS);
  expect(withImages(textWith("a"), new Map(images.map((use) => [use, "new"])))).toBe(
    textWith("new"),
  );
});

test("sources are read in both forms", () => {
  const dockerfile = 'FROM a\nCOPY --chown=1 a $GIVEN /c/\nADD ["my files",".", "/c/"]';
  expect(inputsOf(dockerfile, SETTINGS).sources).toEqual(["a", "given", "my files", "."]);
});
