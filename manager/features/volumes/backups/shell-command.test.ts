// With this machine's own sh, which on Debian 12 is a dash without pipefail.
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, onTestFinished, test } from "vitest";

import {
  endingProcess,
  forgettingIncomplete,
  printingProcessId,
  shellCommand,
  storingConfirmedInput,
  whileInputIsOpen,
} from "./core/shell-command.js";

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

/** Ends a load once it has printed `loading`. Its input stays open. */
async function endLoad(line: string) {
  const [program = "", ...args] = printingProcessId(shellCommand(line));
  const load = spawn(program, args);
  let output = "";
  load.stdout.on("data", (chunk) => (output += String(chunk)));
  while (!output.includes("loading")) await once(load.stdout, "data");
  const [shell = "", ...words] = endingProcess(output.split("\n")[0]!);
  const watcher = spawn(shell, words);
  expect(String(await once(watcher.stdout, "data"))).toBe("watching\n");
  expect(load.exitCode).toBeNull();
  watcher.stdin.end();
  const [status] = (await once(load, "close")) as [number | null];
  return { status, output: output.replace(/^\d+\n/, "") };
}

test("a load that is ended does not see the end of its input, and can clean up", async () => {
  const line =
    "trap 'echo cleaned' EXIT; cat | sh -c 'echo loading; while read -r row; do :; done; echo committed'";
  expect(await endLoad(line)).toEqual({ status: 143, output: "loading\ncleaned\n" });
});

// As db-load, dash does not collect an ended child while it waits for input.
test("a load that waits for input when its child is ended still gives its status", async () => {
  const line = `exec sh -c 'trap "exit 86" TERM; sleep 600 & echo loading; read -r row'`;
  expect(await endLoad(line)).toEqual({ status: 86, output: "loading\n" });
});

test.each([
  ["whole", "echo 5 >size", 0],
  ["cut off after its confirmation", "echo 6 >size", 1],
  ["not confirmed, after one that was", "true", 1],
])("an input that is %s: %s gives the status %i", (_input, confirm, status) => {
  const folder = mkdtempSync(join(tmpdir(), "restic-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "size"), "5");
  // As restic, this gives its command no input, and takes its output.
  const restic = ["sh", "-c", `shift 2; ${confirm}; rows=$("$@" </dev/null) && echo $rows`, "sh"];
  const [program = "", ...args] = storingConfirmedInput(restic, "size");
  expect(
    spawnSync(program, args, { cwd: folder, encoding: "utf8", input: "rows\n" }),
  ).toMatchObject({
    status,
    stdout: status === 0 ? "reading\nrows\n" : "reading\n",
  });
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
