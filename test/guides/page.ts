/** The code blocks of a page of the manual, for tests that follow it from its beginning to its end. */
import { readFileSync, writeFileSync } from "node:fs";

import { expect } from "vitest";

import { matchOutput, withoutLaboratoryMessages } from "./shown-output.js";

/** With `SKEP_TEST_UPDATE_PAGES=1`, a test writes what the commands have printed into its pages. */
const UPDATES_PAGES = process.env["SKEP_TEST_UPDATE_PAGES"] === "1";

interface Block {
  readonly language: string;
  readonly text: string;
  /** The position of `text` in the page. */
  readonly offset: number;
}

export class Page {
  readonly #file: URL;
  readonly #replaced: Readonly<Record<string, string>>;
  readonly #scripts: string[];
  #scriptsTaken = 0;
  #outputsChecked = 0;

  /** @param path below `docs/` @param replaced what differs in the test, and its replacement */
  constructor(path: string, replaced: Readonly<Record<string, string>> = {}) {
    this.#file = new URL(`../../docs/${path}`, import.meta.url);
    this.#replaced = replaced;
    this.#scripts = this.blocks("sh");
  }

  blocks(language: string): string[] {
    let text = readFileSync(this.#file, "utf8");
    for (const [written, used] of Object.entries(this.#replaced))
      text = text.replaceAll(written, used);
    return blocksOf(text)
      .filter((block) => block.language === language)
      .map((block) => block.text);
  }

  /** The next block of shell commands. */
  next(): string {
    const script = this.#scripts[this.#scriptsTaken++];
    expect(script, "the page has no further commands").toBeDefined();
    return script!;
  }

  /** The page's next block of `text` must show this output. A difference does not end the test. */
  expectOutput(output: string): void {
    const printed = withoutLaboratoryMessages(output);
    const page = readFileSync(this.#file, "utf8");
    const outputs = blocksOf(page).filter(({ language }) => language === "text");
    const block = outputs[this.#outputsChecked++];
    expect(block, "the page shows no further output").toBeDefined();
    const { offset, text } = block!;
    const matched = matchOutput(text.trimEnd(), printed);
    if (UPDATES_PAGES) {
      const after = page.slice(offset + text.length);
      writeFileSync(this.#file, `${page.slice(0, offset)}${matched ?? printed}\n${after}`);
    } else if (matched === undefined) {
      const advice = `${this.#file.pathname} is out of date: run with SKEP_TEST_UPDATE_PAGES=1`;
      expect.soft(printed, advice).toBe(text.trimEnd());
    }
  }

  expectFinished(): void {
    expect(this.#scripts.slice(this.#scriptsTaken)).toEqual([]);
  }

  expectAllOutputChecked(): void {
    expect(this.blocks("text").slice(this.#outputsChecked)).toEqual([]);
  }
}

/** A block may contain single backticks, as the advice of `skep` does. */
function blocksOf(page: string): Block[] {
  return [...page.matchAll(/^```(\w*)\n(.*?)^```$/dgms)].map((match) => ({
    language: match[1]!,
    text: match[2]!,
    offset: match.indices![2]![0],
  }));
}
