/** Reads a remedy as a person would who knows the facts of the soak, and nothing else about Skep. */

/**
 * These conditions hold in every soak. The commands behind any other condition are not run. The
 * last update is never to blame, because the operator corrects a bad release before the calm.
 * The soak has read the kept copies by then, and needs none.
 */
const TRUE_CONDITIONS = [
  "If the former images can read the present data",
  "If the cause was outside the service and has ended",
  "If you need nothing of them",
  "If you need nothing of the earlier copies",
];

const CONDITIONAL = /^(If|Unless|To prevent|To return|To go on without)\b/;
const PLACEHOLDER = /\b[A-Z]{3,}\b/;
const READING_VERBS = ["df", "docs", "explain", "history", "inspect", "logs", "ls", "ps", "status"];
/** These read a copy, or remove one that no task uses. */
const COMMANDS_FOR_COPIES = ["volume backup", "volume rm"];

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

export function stopsNothing(words: readonly string[]): boolean {
  const command = words.slice(0, 2);
  return (
    command.some((word) => READING_VERBS.includes(word)) ||
    COMMANDS_FOR_COPIES.includes(command.join(" "))
  );
}

function applies(sentence: string): boolean {
  return !CONDITIONAL.test(sentence) || TRUE_CONDITIONS.some((known) => sentence.startsWith(known));
}
