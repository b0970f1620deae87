/**
 * A mutant: a deliberate bug, given as a replacement in the source, and the test that must detect
 * it.
 */
import { transformSync } from "rolldown/utils";

import { assert } from "../../../shared/errors/assert.js";

export interface Mutant {
  /** A short description of the bug. */
  readonly name: string;
  /** Relative to the project's root. */
  readonly file: string;
  /** Must occur exactly once. */
  readonly find: string;
  readonly replace: string;
  /** The seeds of a simulation, a test file, or a transcript. */
  readonly caughtBy: Simulation | `${string}.test.ts` | `test/scenarios/${string}.txt`;
}

/** The simulation of Raft groups, or that of whole clusters. */
export type Simulation = "simulation" | "cluster simulation";

/** How a mutant was detected. */
export interface Detection {
  /** The lowest tier that detects it. */
  readonly tier: "gate" | "release" | "nightly";
  /** Only from a simulation: the seed, and the invariant that its run violates. */
  readonly violation?: { readonly seed: number; readonly property: string };
  /** The name of the failed test, or the message of the violation. */
  readonly detail: string;
}

export function isSimulation(caughtBy: Mutant["caughtBy"]): caughtBy is Simulation {
  return caughtBy === "simulation" || caughtBy === "cluster simulation";
}

/** Applies the mutant to the source, and compiles the result. Types are not checked. */
export function applyMutant(
  { name, file, find, replace }: Mutant,
  original: string,
): { source: string; compiled: string } {
  const pieces = original.split(find);
  assert(pieces.length === 2, `"${name}": ${find} is ${pieces.length - 1} times in ${file}`);
  const source = pieces.join(replace);
  // As with `verbatimModuleSyntax`, an import stays even if the mutant no longer uses it.
  const options = { typescript: { onlyRemoveTypeImports: true } };
  const { code, errors } = transformSync(file, source, options);
  const [wrong] = errors;
  assert(wrong === undefined, `"${name}": ${wrong?.message ?? ""}`);
  return { source, compiled: code };
}
