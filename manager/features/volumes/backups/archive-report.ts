/** Reads what the `status` of an archive's command prints. docs/design/archive.md has the format. */
import { Type } from "@sinclair/typebox";

import { SECOND_MS } from "../../../../shared/core/time.js";
import { checkShape } from "../../../../shared/docker-api/validate.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { printable } from "../../../../shared/printable-text.js";
import type { Archive } from "../../../../shared/records/backups.js";

/** The report is stored in the volume's record. */
const SPANS_MAX = 50;
const PROBLEM_LENGTH_MAX = 400;

const Seconds = Type.Number({ minimum: 0, maximum: 1e11 });
const Report = Type.Union([
  Type.Null(),
  Type.Object({
    address: Type.String({ maxLength: 4_096 }),
    database: Type.String({ maxLength: 200 }),
    spans: Type.Array(
      Type.Object({
        id: Type.String({ pattern: "^\\w[\\w.-]{0,99}$" }),
        from: Seconds,
        to: Type.Optional(Seconds),
        reached: Type.Optional(Seconds),
        bytes: Type.Number({ minimum: 0 }),
      }),
    ),
    problem: Type.String(),
  }),
]);

/** @returns undefined if the archive is off @throws FailedPreconditionError */
export function parseArchiveReport(json: string): Archive | undefined {
  const checked = checkShape(Report, parseJson(json));
  if (!checked.ok)
    throw new FailedPreconditionError(`the status of the archive is invalid: ${checked.message}`);
  if (checked.value === null) return undefined;
  const { address, database, problem, spans } = checked.value;
  return {
    address: printable(address),
    database,
    spans: spans.slice(-SPANS_MAX).map(({ bytes, from, id, reached, to }) => ({
      id,
      fromMs: from * SECOND_MS,
      ...(to !== undefined && { toMs: to * SECOND_MS }),
      ...(reached !== undefined && { reachedMs: reached * SECOND_MS }),
      bytes,
    })),
    ...(problem !== "" && { problem: printable(problem.slice(0, PROBLEM_LENGTH_MAX)) }),
  };
}

function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    // The parser's message would quote the output, which viewers must not read.
    throw new FailedPreconditionError("the status of the archive is no JSON");
  }
}
