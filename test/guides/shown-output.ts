/** Compares the output that a page shows with what a command has printed. */

/** On a page, this line stands for any number of lines. */
const OMISSION = "…";

/** These messages come from the laboratory's hosts, and readers do not get them. */
const LABORATORY_MESSAGES = [
  /^image \S+ could not be accessed on a registry .*\n/gm,
  /^Note: .*: not protected from tasks.*\n(?: .*\n)*/gm,
];

/** What differs between two runs, and the word that replaces it in a comparison. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/\b[a-z\d]{25}\b(?: \*)?/g, "ID"],
  [/(?<=^|Problem )[a-z\d]{12}(?= )/g, "ID"],
  [/\b(?:less than a|about a|\d+) (?:seconds?|minutes?|min|s)\b/gi, "TIME"],
  // The reason depends on whether the host was the leader.
  [/(?<= is down: ).*/g, "REASON"],
  [/\bhost\d\b/g, "HOST"],
  [/\b(db|web)\.\d\b/g, "$1.SLOT"],
  [/\d+% of [\d.]+ \w+/g, "USAGE"],
  [/(?<=linux\/)\w+/g, "PLATFORM"],
  [/(?<= )\d+\.\d+\.\d+\S*$/g, "VERSION"],
  [/(?<="(?:order|sold)":)\d+/g, "NUMBER"],
  [/ +/g, " "],
];

export function withoutLaboratoryMessages(printed: string): string {
  let text = printed;
  for (const message of LABORATORY_MESSAGES) text = text.replaceAll(message, "");
  return text;
}

/**
 * The passages between the omissions must have been printed in their order. Within a passage, the
 * order of the lines does not count, because hosts take their roles by chance.
 *
 * @returns `shown` with the lines of this run, or undefined if it shows something else
 */
export function matchOutput(shown: string, printed: string): string | undefined {
  const lines = printed.split("\n").map((line) => line.trimEnd());
  const passages = splitAtOmissions(shown);
  const matched: string[] = [];
  let position = 0;
  for (const [index, passage] of passages.entries()) {
    const isFirst = index === 0;
    const isLast = index === passages.length - 1;
    const start = findPassage(passage, lines, isLast ? lines.length - passage.length : position);
    if (start === undefined || start < position || (isFirst && start > 0)) return undefined;
    position = start + passage.length;
    if (!isFirst) matched.push(OMISSION);
    matched.push(...lines.slice(start, position));
  }
  return matched.join("\n");
}

function splitAtOmissions(shown: string): string[][] {
  const passages: string[][] = [[]];
  for (const line of shown.split("\n")) {
    if (line === OMISSION) passages.push([]);
    else passages.at(-1)!.push(line);
  }
  return passages;
}

function findPassage(
  passage: readonly string[],
  lines: readonly string[],
  from: number,
): number | undefined {
  const wanted = comparable(passage);
  for (let start = Math.max(0, from); start + passage.length <= lines.length; start++)
    if (comparable(lines.slice(start, start + passage.length)) === wanted) return start;
  return undefined;
}

function comparable(lines: readonly string[]): string {
  return lines.map(maskVarying).sort().join("\n");
}

function maskVarying(line: string): string {
  let masked = line;
  for (const [pattern, word] of VARYING) masked = masked.replaceAll(pattern, word);
  return masked;
}
