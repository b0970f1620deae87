/** Reads a remedy as a person would who knows the facts of the soak, and nothing else about Skep. */

/**
 * These conditions hold in every soak. The commands behind any other condition are not run. The
 * last update is never to blame, because the operator corrects a bad release before the calm.
 */
const TRUE_CONDITIONS = [
  "If the former images can read the present data",
  "If the cause was outside the service and has ended",
];

const CONDITIONAL = /^(If|Unless|To prevent)\b/;
const PLACEHOLDER = /\b[A-Z]{3,}\b/;
const READING_VERBS = ["df", "docs", "explain", "history", "inspect", "logs", "ls", "ps", "status"];

/** @returns the commands of `skep` to run, each as the words after that name */
export function commandsIn(remedy: string): string[][] {
  return remedy
    .split(/(?<=\.) (?=[A-Z`])/)
    .filter(applies)
    .flatMap((sentence) => [...sentence.matchAll(/`skep ([^`]+)`/g)])
    .map(([, line = ""]) => line)
    .filter((line) => !PLACEHOLDER.test(line))
    .map((line) => line.split(" "));
}

export function onlyReads(words: readonly string[]): boolean {
  return words.slice(0, 2).some((word) => READING_VERBS.includes(word));
}

function applies(sentence: string): boolean {
  return !CONDITIONAL.test(sentence) || TRUE_CONDITIONS.some((known) => sentence.startsWith(known));
}
