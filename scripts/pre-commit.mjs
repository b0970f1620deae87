/**
 * The pre-commit hook: formats and lints the staged files.
 *
 * A file is only rewritten if the work tree equals the index and the commit uses the regular index.
 * `git commit -- paths` commits a temporary index, and changes added to it by a hook would appear
 * reverted afterwards. In that case, and for partially staged files, the hook only checks and
 * prints the command to run.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";

import { ROOT } from "./bootstrap.mjs";

const LINTED = /\.(tsx?|js|mjs)$/;

if (existsSync(join(ROOT, "node_modules", "oxfmt"))) {
  const staged = gitNames(["diff", "--cached", "--name-only", "--diff-filter=ACMR"]);
  if (staged.length > 0) check(staged);
} else {
  console.error("pre-commit: the packages are not installed: run npm ci, or commit --no-verify");
  process.exitCode = 1;
}

/** @param {readonly string[]} staged */
function check(staged) {
  const unstaged = new Set(gitNames(["diff", "--name-only"]));
  const isWholeIndex = basename(process.env["GIT_INDEX_FILE"] ?? "index") === "index";
  const formattable = isWholeIndex ? staged.filter((path) => !unstaged.has(path)) : [];
  if (formattable.length > 0) {
    runTool("oxfmt/bin/oxfmt", ["--no-error-on-unmatched-pattern"], formattable);
    spawnSync("git", ["add", "--", ...formattable], { cwd: ROOT, stdio: "inherit" });
  }
  const isFormatted = runTool(
    "oxfmt/bin/oxfmt",
    ["--list-different", "--no-error-on-unmatched-pattern"],
    staged,
  );
  const isLinted = runTool(
    "oxlint/bin/oxlint",
    ["--no-error-on-unmatched-pattern"],
    staged.filter(isLintable),
  );
  if (!isFormatted) console.error(`pre-commit: run npx oxfmt ${staged.join(" ")}`);
  if (!isFormatted || !isLinted) process.exitCode = 1;
}

/** @param {string} path */
function isLintable(path) {
  return LINTED.test(path) && existsSync(join(ROOT, path));
}

/**
 * @param {string} program of node_modules
 * @param {readonly string[]} options
 * @param {readonly string[]} paths
 * @returns {boolean} whether it succeeded
 */
function runTool(program, options, paths) {
  if (paths.length === 0) return true;
  const { status } = spawnSync(
    process.execPath,
    [join(ROOT, "node_modules", program), ...options, ...paths],
    { cwd: ROOT, stdio: "inherit" },
  );
  return status === 0;
}

/**
 * @param {readonly string[]} args of a git command that prints names
 * @returns {string[]}
 */
function gitNames(args) {
  const { stdout } = spawnSync("git", [...args, "-z"], { cwd: ROOT, encoding: "utf8" });
  return stdout.split("\0").filter((name) => name !== "");
}
