/** The code blocks of a page of the manual, for tests that follow it from its beginning to its end. */
import { readFileSync } from "node:fs";

import { expect } from "vitest";

export class Page {
  readonly #text: string;
  readonly #scripts: string[];

  /** @param path below `docs/` @param replaced what differs in the test, and its replacement */
  constructor(path: string, replaced: Readonly<Record<string, string>> = {}) {
    const text = readFileSync(new URL(`../../docs/${path}`, import.meta.url), "utf8");
    this.#text = Object.entries(replaced).reduce((all, [a, b]) => all.replaceAll(a, b), text);
    this.#scripts = this.blocks("sh");
  }

  blocks(language: string): string[] {
    const all = [...this.#text.matchAll(/^```(\w*)\n([^`]*)```$/gm)];
    return all.flatMap(([, own, text]) => (own === language ? text! : []));
  }

  /** The next block of shell commands. */
  next(): string {
    expect(this.#scripts).not.toEqual([]);
    return this.#scripts.shift()!;
  }

  expectFinished(): void {
    expect(this.#scripts).toEqual([]);
  }
}
