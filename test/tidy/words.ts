/**
 * Rules for words: no unfinished work, disabled tests or machine-specific paths, and the vocabulary
 * of the field instead of invented terms.
 */
import * as ts from "typescript/ast";

import { type Finding, isCode, isTest, type SourceFile, type Tree } from "./source-tree.js";
import { lineOf, nodesOf } from "./syntax-tree.js";

interface Ban {
  readonly pattern: RegExp;
  readonly applies: (path: string) => boolean;
  readonly message: string;
}

const BANS: readonly Ban[] = [
  {
    // Brackets keep each pattern from matching its own text here.
    pattern: /\b(TOD[O]|FIXM[E]|XX[X]|HAC[K])\b/,
    applies: (path) => isCode(path) || path.endsWith(".proto"),
    message: "marks unfinished work: finish it, or open an issue",
  },
  {
    pattern: /\b(describe|test|it|suite)\.(concurrent\.)?(skip|only|todo|skipIf|runIf|fails)\b/,
    applies: isTest,
    message: "disables tests without a reason: use context.skip(condition, reason) in the test",
  },
  {
    pattern: /\bvi\.wait(For|Until)\((?!.*patienceMs)/,
    applies: isTest,
    message: "has a limit that a busy machine exceeds: use waitFor of test/setup/wait-for.ts",
  },
  {
    pattern: /(es|ox)lint-disabl[e](?!.* -- \w)/,
    applies: isCode,
    message: "disables a rule without a reason after --",
  },
  {
    pattern: /(^|[^\w.])\/(wor[k]|far[m]|Use[r]s|hom[e]\/[a-z][\w-]*)\/|\/tmp\/bash_job[s]/,
    applies: () => true,
    message: "contains a machine-specific path",
  },
  {
    pattern: /^\s*(@[\w-]+:)?registry\s*=|"resolved": "https?:\/\/(?!registry\.npmjs\.org\/)/,
    applies: (path) => path === ".npmrc" || path === "package-lock.json",
    message: "ties the packages to one registry",
  },
];

export function forbiddenWords(tree: Tree): Finding[] {
  return [...tree.values()].flatMap(({ path, text }) => {
    const bans = BANS.filter((ban) => ban.applies(path));
    return text
      .split("\n")
      .flatMap((content, index) =>
        bans
          .filter(({ pattern }) => pattern.test(content))
          .map(({ message }) => ({ path, line: index + 1, message })),
      );
  });
}

/** Path prefixes whose files must use the vocabulary; `[""]` checks the whole repository. */
const VOCABULARY_PATHS: readonly string[] = ["cli/", "scripts/", "test/setup/", "test/tidy"];

/** Invented names, and the standard terms for them. */
const REPLACED_NAMES: ReadonlyMap<string, string> = new Map([
  ["ToldProgram", "InteractiveProcess"],
  ["NetworkTeller", "NetworkStatePublisher"],
  ["#heralds", "#onApplied"],
  ["SelfDoubt", "MassFailureGuard"],
  ["AttentiveClock", "StallCompensatedClock"],
  ["mood", "suppressDown"],
  ["oweComplete", "needsFullSync"],
  ["Footing", "NodeEligibility"],
  ["Sequel", "RestartDecision"],
  ["Recruiter", "MembershipService"],
  ["ENLIST", "Join"],
  ["giveAwayLead", "transferLeadership"],
  ["heirs", "transferCandidates"],
  ["RoleNews", "SoftState"],
  ["foresee", "dryRun"],
  ["Telling", "PlanRecorder"],
  ["ManagerPursuit", "ManagerFailover"],
  ["Voice", "Responsiveness"],
  ["Expulsion", "NodeRemoval"],
]);

/** Phrases that personify components or obscure the meaning, in comments. */
const ODD_PHRASES =
  /\b(nobody|somebody|whoever|told|tells?|hears?|heard|answerer|anew|let go|lets go|beside|mend(s|ed|ing)?|as it is|who (is|has|asks|knows)|is to be|are to be|what (is|are|was|it) )\b/;

/** The phrases are correct English in some places: only a higher share of comment lines is an error. */
const ODD_SHARE_MAX = 0.01;

export function inventedNames(tree: Tree): Finding[] {
  const mentioned = new RegExp([...REPLACED_NAMES.keys()].join("|"));
  return vocabularyFiles(tree)
    .filter(({ text }) => mentioned.test(text))
    .flatMap(inventedNamesIn);
}

/** Empty while the phrases are in at most `ODD_SHARE_MAX` of all comment lines, else every match. */
export function oddComments(tree: Tree): Finding[] {
  const comments = vocabularyFiles(tree).flatMap(({ path, text }) =>
    text
      .split("\n")
      .map((content, index) => ({ path, line: index + 1, content: content.trim() }))
      .filter(({ content }) => /^(\/\/|\/?\*)/.test(content)),
  );
  const odd = comments.flatMap(({ path, line, content }) => {
    const phrase = ODD_PHRASES.exec(content)?.[0].trim();
    return phrase === undefined ? [] : [{ path, line, message: `"${phrase}": use plain terms` }];
  });
  return odd.length > ODD_SHARE_MAX * comments.length ? odd : [];
}

function vocabularyFiles(tree: Tree): SourceFile[] {
  return [...tree.values()].filter(
    ({ path }) => isCode(path) && VOCABULARY_PATHS.some((prefix) => path.startsWith(prefix)),
  );
}

/** Only identifiers count: strings may contain names of protobuf messages, which cannot change. */
function inventedNamesIn({ path, text }: SourceFile): Finding[] {
  return nodesOf(path, text)
    .filter((node) => ts.isIdentifier(node) || ts.isPrivateIdentifier(node))
    .flatMap((node) => {
      const replacement = REPLACED_NAMES.get(node.text);
      if (replacement === undefined) return [];
      return { path, line: lineOf(node), message: `"${node.text}" is called ${replacement}` };
    });
}
