// Every line of `skep` in a shell block of the manual has a command, flags and arguments that exist.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ROOT } from "../scripts/bootstrap.mjs";
import { checkCall, skepCallsIn } from "./setup/command-lines.js";

const PAGES = readdirSync(join(ROOT, "docs"), { encoding: "utf8", recursive: true })
  .filter((path) => path.endsWith(".md"))
  .map((path) => join("docs", path));

/** Some flags read their file while they are parsed. This one contains a certificate. */
const PEM = join(ROOT, "cli/fixtures/node-inspect-pretty.txt");

test.each(["README.md", ...PAGES])("the commands of %s parse", async (path) => {
  const blocks = readFileSync(join(ROOT, path), "utf8").matchAll(/^ *```sh\n([^`]*)```$/gm);
  const refused: string[] = [];
  for (const words of [...blocks].flatMap(([, script]) =>
    skepCallsIn(script!.replaceAll(/(?<=--ca-\w+ )\S+/g, PEM)),
  ))
    await checkCall(words).catch((error: unknown) => {
      refused.push(`skep ${words.join(" ")}: ${String(error)}`);
    });
  expect(refused).toEqual([]);
});
