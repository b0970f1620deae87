// With this machine's own sh, which on Debian 12 is a dash without pipefail.
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import { forgettingIncomplete, shellCommand, whileInputIsOpen } from "./core/shell-command.js";

/** As in a container, the command has a process group of its own. */
function start(line: string): ChildProcessWithoutNullStreams {
  const [program = "", ...args] = whileInputIsOpen(shellCommand(line));
  return spawn(program, args, { detached: true });
}

test.each([
  ["echo 'a \"b' | cat", 0, 'a "b\n'],
  ["cat; false || echo c", 0, "c\n"],
  ["(echo half; exit 3) | cat", 3, "half\n"],
])("%s ends with %i", async (line, status, stdout) => {
  const child = start(line);
  const ended = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
  expect(ended).toEqual([stdout, "", [status, null]]);
});

test("a silent command ends with its input, and that is no success", async () => {
  const child = start("sh -c 'echo $$; exec sleep 600' | cat; true");
  const [pid] = (await once(child.stdout, "data")) as [Buffer];
  expect(process.kill(Number(pid), 0)).toBe(true);
  child.stdin.end();
  expect(await once(child, "close")).toEqual([null, "SIGKILL"]);
  expect(() => process.kill(Number(pid), 0)).toThrow("ESRCH");
});

test.each([
  [0, 0, "backup\n"],
  [3, 0, "backup\nforget 0123abcd\n"],
  [
    3,
    11,
    "backup\nforget 0123abcd\nbackup --retry-lock=1m --host=data --tag=skep --stdin --stdin-filename=/incomplete-0123abcd\n",
  ],
])("with the statuses %i and %i, restic is called for %j", (status, ofForget, calls) => {
  const stdout = "using parent snapshot 99999999\nsnapshot 0123abcd saved\n";
  const folder = mkdtempSync(join(tmpdir(), "restic-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(
    join(folder, "restic"),
    `echo "$*" >> calls; [ $1 = forget ] && exit ${ofForget}; printf '${stdout}'; exit ${status}`,
  );
  const [program = "", ...args] = forgettingIncomplete("data", ["sh", "restic", "backup"]);
  expect(spawnSync(program, args, { cwd: folder, encoding: "utf8" })).toMatchObject({
    status,
    stdout,
  });
  expect(readFileSync(join(folder, "calls"), "utf8")).toBe(calls);
});
