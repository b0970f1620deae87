// Every `skep …` in a text of the product has a command, flags and arguments that exist. The tests beside the sources
// run those that a situation produces, with `runAdvice`.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import * as ts from "typescript/ast";
import { expect, test } from "vitest";

import { shellWords } from "../cli/flags/shell-words.js";
import { ROOT } from "../scripts/bootstrap.mjs";
import { type Advice, adviceIn } from "./setup/advice.js";
import { checkCall } from "./setup/command-lines.js";
import { parseSource } from "./tidy/syntax-tree.js";

const AREAS = ["cli", "dashboard", "deploy", "manager", "node", "shared", "worker"];

/** `cli/help/help.test.ts` checks the examples of the help. Scripts have `skep` also as a user and a package. */
const EXEMPT = /\.test\.ts$|^cli\/help\/(examples\/|first-page|pages|restoring)|-scripts\.ts$/;

/** The beginnings of what follows the word `skep` where it is no command. */
const OTHER_WORDS = [
  "(",
  "and ",
  "esp ",
  "first",
  "has ended",
  "key id",
  "locked keys",
  "now talks",
  "on the hosts",
  "probe ",
  "upgrade this",
  "would move",
];

/** The files that only name these commands. Advice has all arguments, if need be as placeholders. */
const NAMED_ONLY: Readonly<Record<string, readonly string[]>> = {
  "cli/cluster/fleet.ts": ["--host X swarm "],
  "cli/cluster/port-check.ts": ["swarm join"],
  "cli/commands/cluster.ts": ["--context NAME"],
  "cli/commands/service/rollback.ts": ["service history"],
  "cli/commands/swarm/restore-repository.ts": ["swarm backup"],
  "cli/commands/swarm/spec-flags.ts": ["service rebalance"],
  "cli/commands/task-reference.ts": ["run"],
  "cli/commands/volume/backup.ts": ["backup", "volume move"],
  "cli/earlier-releases/missing-routes.ts": ["run"],
  "cli/errors.ts": ["swarm "],
  "cli/one-off/run-flags.ts": ["port-forward"],
  "cli/stacks/deploy.ts": ["swarm join"],
  "cli/stacks/releases/find-releases.ts": ["service"],
  "manager/features/one-off/core/check-one-off.ts": ["run"],
  "manager/features/one-off/one-off-routes.ts": ["run"],
  "manager/raft/snapshots/snapshot-stream.ts": ["swarm restore"],
  "manager/features/volumes/operations/core/request.ts": ["swarm restore"],
  "node/cluster-node.ts": ["swarm restore"],
  "worker/network/kernel/core/link-names.ts": ["network "],
};

/** The arguments that look like prose, and are none. */
const EXAMPLE_ARGUMENTS = ["bash", "report", "web"];

/** Values for the expressions and placeholders that cannot be any word. */
const SAMPLES: Readonly<Record<string, string>> = {
  $1: "secret",
  CIDR: "10.8.0.0/24",
  ROLE: "viewer",
  "kind.kind": "secret",
  "old.revision": "1",
  raisedLimit: "128M",
  raisedMax: "8",
  replicas: "3",
  role: "viewer",
  "target.revision": "1",
};

const ANY_WORD = "X";

test("the commands in the product's texts parse", async () => {
  const problems: string[] = [];
  let count = 0;
  for (const path of sourcePaths()) {
    const advised = adviceInSource(path, readFileSync(join(ROOT, path), "utf8"));
    count += advised.length;
    for (const advice of advised) {
      const problem = await problemOf(advice, NAMED_ONLY[path]);
      if (problem !== undefined) problems.push(`${path}: skep ${advice.line}: ${problem}`);
    }
  }
  expect(problems).toEqual([]);
  expect(count).toBeGreaterThan(150);
});

test.each([
  ['"see `skep volumes ls`"', "no command volumes"],
  ['"see skep volume lst, and try again"', "no command lst"],
  ["`run \\`skep volume revert --nodes ${node} ${key}\\``", "unknown flag"],
  ["`run 'skep secret rotate ${name}'`", "does not take 1 arguments"],
  ['`run "skep volume ls${isAll ? " --all" : ""}"`', "unknown flag"],
  ['"run `skep volume " + "move`"', "does not take 0 arguments"],
  ['"run skep node promote first"', "needs quotation marks"],
  ["<p>See <code>skep dril</code></p>", "no command dril"],
])("the check refuses %s", async (source, reason) => {
  const advised = adviceInSource("sample.tsx", `const text = ${source};`);
  const problems = await Promise.all(advised.map((advice) => problemOf(advice)));
  expect(problems.join()).toContain(reason);
});

function sourcePaths(): string[] {
  return AREAS.flatMap((area) =>
    readdirSync(join(ROOT, area), { encoding: "utf8", recursive: true }).map((path) =>
      join(area, path),
    ),
  ).filter((path) => /\.tsx?$/.test(path) && !EXEMPT.test(path));
}

function adviceInSource(path: string, source: string): Advice[] {
  if (!source.includes("skep ")) return [];
  const texts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (isText(node)) texts.push(...variantsOf(node));
    // The parts of a text are not complete by themselves.
    if (!isConcatenation(node) || !isText(node)) node.forEachChild(visit);
  };
  visit(parseSource(path, source));
  return [...new Set(texts)].flatMap(adviceIn);
}

function isConcatenation(node: ts.Node): node is ts.BinaryExpression {
  return ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken;
}

function isText(node: ts.Node): boolean {
  if (isConcatenation(node)) return isText(node.left) || isText(node.right);
  return ts.isStringLiteralLikeNode(node) || ts.isTemplateExpression(node) || ts.isJsxText(node);
}

/** The texts that an expression can be: one for each combination of its conditions. */
function variantsOf(node: ts.Node): string[] {
  if (ts.isStringLiteralLikeNode(node) || ts.isJsxText(node)) return [node.text];
  if (ts.isParenthesizedExpression(node)) return variantsOf(node.expression);
  if (ts.isConditionalExpression(node))
    return [...variantsOf(node.whenTrue), ...variantsOf(node.whenFalse)];
  if (isConcatenation(node)) return combine(variantsOf(node.left), variantsOf(node.right));
  if (ts.isTemplateExpression(node)) {
    let texts = [node.head.text];
    for (const { expression, literal } of node.templateSpans)
      texts = combine(combine(texts, variantsOf(expression)), [literal.text]);
    return texts;
  }
  const value = ts.isIdentifier(node) ? localText(node) : undefined;
  return value === undefined ? [SAMPLES[node.getText()] ?? ANY_WORD] : variantsOf(value);
}

function combine(beginnings: readonly string[], ends: readonly string[]): string[] {
  return beginnings.flatMap((beginning) => ends.map((end) => beginning + end));
}

/** The value of a constant in the same block that chooses between texts, such as an optional flag. */
function localText(name: ts.Identifier): ts.Expression | undefined {
  const value = ts
    .findAncestor(name, ts.isBlock)
    ?.statements.filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => [...declarationList.declarations])
    .find((declaration) => declaration.name.getText() === name.text)?.initializer;
  return value && ts.isConditionalExpression(value) ? value : undefined;
}

async function problemOf(
  { isQuoted, line }: Advice,
  namedOnly: readonly string[] = [],
): Promise<string | undefined> {
  if (!isQuoted && OTHER_WORDS.some((beginning) => line.startsWith(beginning))) return undefined;
  try {
    const words = shellWords(line.replaceAll(/\$1|\b(CIDR|ROLE)\b/g, (word) => SAMPLES[word]!));
    const args = await checkCall(namedOnly.includes(line) ? [...words, "--help"] : words);
    const isProse =
      !isQuoted && args.some((word) => /^[a-z]+$/.test(word) && !EXAMPLE_ARGUMENTS.includes(word));
    return isProse ? "it needs quotation marks, which show where it ends" : undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
