import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { waitFor } from "../../test/setup/wait-for.js";

const MODULE = new URL("./after-exit.mjs", import.meta.url).href;

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-after-exit-"));
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

/** Starts a process that wants `folder/removed` to be created after it. */
function start(script: string): ReturnType<typeof spawn> {
  const program = `
    const { runAfterExit } = await import(${JSON.stringify(MODULE)});
    const afterExit = runAfterExit(["sh", "-c", 'touch "$FOLDER/removed"']);
    ${script}`;
  return spawn(process.execPath, ["--input-type=module", "--eval", program], {
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, FOLDER: folder },
  });
}

test.each(["SIGTERM", "SIGKILL"] as const)("cleans up after %s to the group", async (signal) => {
  const owner = start(`console.log("ready"); setInterval(() => undefined, 1_000);`);
  await once(owner.stdout!, "data");
  expect(existsSync(join(folder, "removed"))).toBe(false);
  process.kill(-owner.pid!, signal);
  await waitFor(() => expect(existsSync(join(folder, "removed"))).toBe(true));
});

test("does not keep the process running", async () => {
  const owner = start("");
  expect(await once(owner, "exit")).toEqual([0, null]);
  await waitFor(() => expect(existsSync(join(folder, "removed"))).toBe(true));
});

test("does nothing once dismissed", async () => {
  // `dismiss` resolves when the watcher has exited.
  const owner = start("await afterExit.dismiss();");
  expect(await once(owner, "exit")).toEqual([0, null]);
  expect(existsSync(join(folder, "removed"))).toBe(false);
});
