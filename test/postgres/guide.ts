/** The examples of the two pages about PostgreSQL, which tests follow. */
import { readFileSync } from "node:fs";

const PAGES = ["guides/database.md", "reference/postgres-details.md"].map((path) =>
  readFileSync(new URL(`../../docs/${path}`, import.meta.url), "utf8"),
);

/** @param title the beginning of a section's heading */
export function blocksOf(title: string, language: "dockerfile" | "sh" | "sql" | "yaml"): string[] {
  const section = PAGES.flatMap((page) => page.split(/^#+ /m)).find((text) =>
    text.startsWith(title),
  )!;
  return [...section.matchAll(/^```(\w+)\n([^`]*)```$/gm)]
    .filter(([, kind]) => kind === language)
    .map(([, , text]) => text!);
}
