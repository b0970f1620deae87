// Interface and stored data of earlier releases, checked by the programs in the reference folder.
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { commandLine, type CommandResult } from "../../setup/command-line.js";
import { describeWithShared } from "../../setup/requirements.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

describeWithShared("the interface", "compat/interface.mjs", (program) => {
  const releases = readdirSync(dirname(program)).filter((name) =>
    /^interface-.+\.json$/.test(name),
  );

  test.each(releases)("has everything of %s", async (release) => {
    const baseline = join(dirname(program), release);
    const result = await node([program, "--checkout", ROOT, "--compare", baseline]);
    expect(result.code, result.stdout + result.stderr).toBe(0);
  });
});

describeWithShared("the data of earlier releases", "compat/open-data.mjs", (program) => {
  test("are read", async () => {
    const result = await node([program, "--checkout", ROOT]);
    expect(result.stdout.trim().split("\n").at(-1), result.stdout + result.stderr).toBe("ok");
    expect(result.code).toBe(0);
  });
});

function node(args: readonly string[]): Promise<CommandResult> {
  return commandLine([process.execPath], process.env).run(args);
}
