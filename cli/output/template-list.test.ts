import { expect, test } from "vitest";

import { pairLines } from "./page.js";
import { renderTemplateList } from "./template-list.js";

const VIEW = { fields: { Labels: { header: "LABELS", of: (row: string) => row } }, columns: [] };

test("a label makes no false row in a table, and no false line on a page", () => {
  expect(renderTemplateList(VIEW, ["a=1\nb\t2"], "table {{.Labels}}")).toBe(
    "LABELS\na=1\\nb\\t2\n",
  );
  expect(pairLines(" - ", { a: "1\nStatus: Ready" })).toEqual([" - a=1\\nStatus: Ready"]);
});

test("a program gets the exact text", () => {
  expect(renderTemplateList(VIEW, ["a\nb"], "{{.Labels}}")).toBe("a\nb\n");
});
