import { existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { ProgramRunner, SHELLS_MAX } from "./program-runner.js";

const ENV = { PATH: process.env["PATH"] };
const runner = new ProgramRunner(ENV);

test.each<[name: string, argv: string[], input: string, expected: object]>([
  ["output", ["printf", "a\n"], "", { status: 0, stdout: "a\n", stderr: "" }],
  ["output without a line end", ["printf", "a"], "", { status: 0, stdout: "a", stderr: "" }],
  ["no output", ["true"], "", { status: 0, stdout: "", stderr: "" }],
  [
    "a failure",
    ["sh", "-c", "echo out; echo why >&2; exit 3"],
    "",
    { status: 3, stdout: "out\n", stderr: "why\n" },
  ],
  [
    "any arguments",
    ["printf", "%s|", "it's", "a b", "$HOME", "`id`", "new\nline", "", "\\"],
    "",
    { status: 0, stdout: "it's|a b|$HOME|`id`|new\nline||\\|", stderr: "" },
  ],
  ["input", ["cat"], "it's $HOME\n\\\n", { status: 0, stdout: "it's $HOME\n\\\n", stderr: "" }],
  ["input that nobody reads", ["true"], "a\n", { status: 0, stdout: "", stderr: "" }],
  ["no input", ["cat"], "", { status: 0, stdout: "", stderr: "" }],
])("%s", async (_name, argv, input, expected) => {
  expect(await runner.run(argv, input)).toEqual(expected);
});

test("a program that is not installed", async () => {
  expect(await runner.run(["skep-missing"], "")).toMatchObject({ status: 127 });
});

test("megabytes in both directions", async () => {
  const text = "0123456789abcde\n".repeat(200_000);
  const { stdout } = await runner.run(["cat"], text);
  expect(stdout === text).toBe(true);
});

test("many programs at a time", async () => {
  const numbers = Array.from({ length: 50 }, (_, i) => String(i));
  const outcomes = await Promise.all(numbers.map((number) => runner.run(["echo", number], "")));
  expect(outcomes.map(({ stdout }) => stdout.trim())).toEqual(numbers);
});

test("a program that hangs is killed, and others run", async () => {
  const impatient = new ProgramRunner(ENV, 300);
  const { status } = await impatient.run(["sleep", "60"], "");
  expect(status).not.toBe(0);
  expect(await impatient.run(["echo", "next"], "")).toMatchObject({ stdout: "next\n" });
});

test("input is in no file, which may have keys", async (context) => {
  if (!existsSync("/bin/bash")) return context.skip("no bash");
  // Where `sh` is bash, a here-document is a temporary file.
  const folder = mkdtempSync(join(tmpdir(), "skep-shell-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  symlinkSync("/bin/bash", join(folder, "sh"));
  const withBash = new ProgramRunner({ PATH: `${folder}:${ENV.PATH ?? ""}` });
  const { stdout } = await withBash.run(["readlink", "/proc/self/fd/0"], "key\n".repeat(50_000));
  expect(stdout).toMatch(/^pipe:/);
});

test("a shell that cannot be started fails the program, and does not count towards the limit", async () => {
  const env: NodeJS.ProcessEnv = { ...ENV, TOO_LARGE: "x".repeat(1_000_000) };
  const failing = new ProgramRunner(env);
  for (let run = 0; run <= SHELLS_MAX; run++)
    expect(await failing.run(["true"], "")).toMatchObject({ status: 128, stderr: "spawn E2BIG" });
  delete env["TOO_LARGE"];
  expect(await failing.run(["true"], "")).toMatchObject({ status: 0 });
});
