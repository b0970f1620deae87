import { describe, expect, test } from "vitest";

import type { ProgressRow } from "../../../shared/rollout/core/rows.js";
import { CapturedStream } from "../../../test/setup/run-skep.js";
import { createDisplay } from "./display.js";

function row(id: string, text: string, steps?: number): ProgressRow {
  return { id, text, ...(steps === undefined ? {} : { done: { steps, of: 10 } }) };
}

describe("without a terminal", () => {
  test("each change is a line, without repetitions", () => {
    const stream = new CapturedStream();
    const display = createDisplay(stream);
    display.show([row("all", "0 of 2"), row("1/2", ""), row("2/2", "starting ", 3)]);
    display.show([row("all", "1 of 2"), row("1/2", ""), row("2/2", "running  ", 4)]);
    display.show([row("all", "1 of 2"), row("1/2", "why not"), row("2/2", "running  ", 4)]);
    expect(stream.text).toBe(
      "all: 0 of 2\n2/2: starting\nall: 1 of 2\n2/2: running\n1/2: why not\n",
    );
  });

  test("a countdown is printed once", () => {
    const stream = new CapturedStream();
    const display = createDisplay(stream);
    for (const left of [3, 2, 1]) {
      display.show([{ id: "verify", text: `${left} seconds`, plainText: "3 seconds" }]);
    }
    display.show([{ id: "verify", text: "done" }]);
    expect(stream.text).toBe("verify: 3 seconds\nverify: done\n");
  });
});

describe("in a terminal", () => {
  test("rows are redrawn where they are", () => {
    const stream = new CapturedStream(80);
    const display = createDisplay(stream);
    display.show([row("all", "0 of 1"), row("1/1", "ready", 5)]);
    display.show([row("all", "1 of 1"), row("1/1", "up", 10), row("verify", "wait")]);
    expect(screenOf(stream.text)).toEqual([
      "all: 1 of 1",
      `1/1: up [${"=".repeat(50)}>]`,
      "verify: wait",
      "",
    ]);
    expect(stream.text).toContain(`1/1: ready [${"=".repeat(25)}>${" ".repeat(25)}]`);
  });

  test("after other output, rows are drawn below it", () => {
    const stream = new CapturedStream(80);
    const display = createDisplay(stream);
    display.show([row("a", "1")]);
    display.leave();
    stream.write("other\n");
    display.show([row("a", "2")]);
    display.show([row("a", "3")]);
    expect(screenOf(stream.text)).toEqual(["a: 1", "other", "a: 3", ""]);
  });

  test("removed rows are cleared", () => {
    const stream = new CapturedStream(80);
    const display = createDisplay(stream);
    display.show([row("a", "1"), row("b", "2"), row("c", "3")]);
    display.show([row("a", "4")]);
    expect(screenOf(stream.text)).toEqual(["a: 4", ""]);
  });

  test("unchanged rows are not redrawn", () => {
    const stream = new CapturedStream(80);
    const display = createDisplay(stream);
    display.show([row("a", "1")]);
    const drawn = stream.text;
    display.show([row("a", "1")]);
    expect(stream.text).toBe(drawn);
  });

  test("every line is shorter than the width of the terminal", () => {
    const stream = new CapturedStream(20);
    const display = createDisplay(stream);
    display.show([row("a", "x".repeat(40), 5)]);
    expect(screenOf(stream.text)).toEqual([`a: ${"x".repeat(15)}…`, ""]);
  });
});

const ESCAPE = "\u001b";

/**
 * The screen of a terminal after this output; supports only the sequences that the display writes.
 */
function screenOf(text: string): string[] {
  const lines = [""];
  let at = 0;
  for (const [part] of text.replaceAll(ESCAPE, "~").matchAll(/~\[\d*[A-Z]|\r|\n|[^~\r\n]+/g)) {
    const up = /^~\[(\d+)A$/.exec(part)?.[1];
    if (up !== undefined) at -= Number(up);
    else if (part === "~[2K") lines[at] = "";
    else if (part === "~[J") lines.splice(at, Infinity, "");
    else if (part === "\n") lines[++at] ??= "";
    else if (part !== "\r") lines[at] = (lines[at] ?? "") + part;
  }
  return lines;
}
