/** The record of an open or closed problem. Its key is the problem's id. */
import { type Static, Type } from "@sinclair/typebox";

import { Problem } from "../docker-api/problem.js";
import { Flag, TextList, Timestamp, Uint64 } from "../docker-api/schema.js";

export const ProblemFacts = Type.Object({
  problem: Problem,
  /** The keys of the findings that are its effects, so that a new leader does not report them again. */
  effectKeys: TextList,
  /** How long its condition must be absent before it closes. */
  closesAfterMs: Uint64,
  /** A problem escalates only the first time that it becomes critical. */
  hasBeenCritical: Flag,
});
export type ProblemFacts = Static<typeof ProblemFacts>;

/** A silence of the warnings that open later. Its key is the name of their host or service. */
export const SilenceFacts = Type.Object({ until: Timestamp });
