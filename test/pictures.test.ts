// Keeps pictures in step with the pages from which they have their content. `--update` draws the deployment again.
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { Page } from "./guides/page.js";
import { terminalPicture } from "./guides/terminal-picture.js";

const read = (path: string): string =>
  readFileSync(new URL(`../docs/${path}`, import.meta.url), "utf8");

test("the README's picture shows the tutorial's first deployment", async () => {
  const tutorial = new Page("tutorial/shop.md");
  const command = tutorial.blocks("sh").find((script) => script.endsWith(" skep deploy\n"))!;
  const output = tutorial.blocks("text").find((text) => text.includes("now at release 1"))!;
  const picture = terminalPicture(command.trimEnd(), output.trimEnd());
  await expect(picture).toMatchFileSnapshot("../docs/images/deploy.svg");
});

test("the timeline of a failover has only figures of the benchmarks", () => {
  const figures = read("images/failover-timeline.svg").match(/(?<=>)\d+\.\d+ s(?=<)/g);
  const cells = read("reference/benchmarks.md")
    .split("|")
    .map((cell) => cell.trim());
  expect(figures?.filter((figure) => !cells.includes(figure))).toEqual([]);
});
