/** The examples of docs/guides/postgres.md, which tests follow. */
import { readFileSync } from "node:fs";

const PAGE = readFileSync(new URL("../../docs/guides/postgres.md", import.meta.url), "utf8");

/** @param title the beginning of a section's heading */
export function blocksOf(title: string, language: "dockerfile" | "sh" | "sql" | "yaml"): string[] {
  const section = PAGE.split(/^#+ /m).find((text) => text.startsWith(title))!;
  return [...section.matchAll(/^```(\w+)\n([^`]*)```$/gm)]
    .filter(([, kind]) => kind === language)
    .map(([, , text]) => text!);
}
