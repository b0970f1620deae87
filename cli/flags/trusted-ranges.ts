/** The flags for the trusted and the untrusted ranges of a cluster that is being formed. */
import type { Labels } from "../../shared/model/settings/setting.js";
import { syntaxProblem } from "../../shared/model/settings/syntax.js";
import { ADDRESS_RANGE } from "../../shared/model/settings/table/router.js";
import { TRUST } from "../../shared/model/settings/table/trust.js";
import { BadValueError } from "../errors.js";
import { type FlagSet, type FlagValues, repeatable } from "./flag.js";

export const RANGE_FLAGS = {
  "trusted-range": repeatable("list", TRUST.rows.trusted.summary, parseRange),
  "untrusted-range": repeatable("list", TRUST.rows.untrusted.summary, parseRange),
} satisfies FlagSet;

export type RangeFlags = FlagValues<typeof RANGE_FLAGS>;

/** Adds the ranges of the flags to those that the cluster's labels have. */
export function withRanges(labels: Labels, flags: RangeFlags): Labels {
  const present = TRUST.read(labels);
  const after = { ...labels };
  for (const kind of ["trusted", "untrusted"] as const) {
    const added = flags[`${kind}-range`];
    if (added !== undefined)
      after[TRUST.labels[kind]] = [...new Set([...present[kind], ...added])].join("\n");
  }
  return after;
}

function parseRange(text: string): string {
  const problem = syntaxProblem(ADDRESS_RANGE, text);
  if (problem !== undefined) throw new BadValueError(problem);
  return text;
}
