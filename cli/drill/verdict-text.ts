/** The parts that the texts of a prediction and of a live drill share. */
import type { Finding } from "../../shared/docker-api/drill.js";
import { someOf, worstFirst } from "../../shared/model/verdict.js";
import { printable } from "../../shared/printable-text.js";

export function stackName(name: string): string {
  return name === "" ? "(no stack)" : name;
}

/**
 * Lists each remedy once, with its subjects. The remedy for a dependent service is left out,
 * because it only refers to another remedy.
 */
export function remedyLines(findings: readonly Finding[]): string[] {
  const subjects = new Map<string, Set<string>>();
  for (const { Cause, Remedy, Subject } of findings.toSorted(worstFirst)) {
    if (Remedy !== undefined && Cause !== "dependency")
      subjects.set(Remedy, (subjects.get(Remedy) ?? new Set<string>()).add(Subject));
  }
  return [...subjects].map(([remedy, names]) => `${someOf([...names])}: ${remedy}`);
}

export function remedyBlock(findings: readonly Finding[]): string {
  const lines = remedyLines(findings);
  return lines.length === 0 ? "" : block("Remedies:", lines);
}

export function block(heading: string, lines: readonly string[]): string {
  return [heading, ...lines.map((line) => `  ${line}`)]
    .map((line) => `${printable(line)}\n`)
    .join("");
}

export function paragraphs(texts: readonly string[]): string {
  return texts.filter((text) => text !== "").join("\n");
}
