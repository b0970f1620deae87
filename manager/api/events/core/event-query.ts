/** The parameters of `GET /events`. */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { parseTimestamp } from "../../../../shared/model/timestamp.js";
import { type Filters, parseFilters } from "../../lookup/core/filters.js";

export interface EventQuery {
  /** Ns since 1970, inclusive, like `until`. */
  readonly since?: bigint;
  readonly until?: bigint;
  /** As in Docker, unknown keys are ignored. */
  readonly filters: Filters;
}

/**
 * @param parameter returns the value of a query parameter
 * @param nowMs wall clock
 * @throws MalformedRequestError
 */
export function parseEventQuery(
  parameter: (name: string) => string | undefined,
  nowMs: number,
): EventQuery {
  const time = (name: "since" | "until"): bigint | undefined => {
    const text = parameter(name) ?? "";
    const atNs = text === "" ? undefined : parseTimestamp(text, nowMs);
    if (atNs === undefined && text !== "")
      throw new MalformedRequestError(
        `invalid value for '${name}': invalid timestamp ${JSON.stringify(text)}`,
      );
    return atNs;
  };
  const since = time("since");
  const until = time("until");
  if (since !== undefined && until !== undefined && until < since)
    throw new MalformedRequestError(
      `\`since\` time (${parameter("since") ?? ""}) cannot be after \`until\` time (${parameter("until") ?? ""})`,
    );
  return {
    ...(since !== undefined && { since }),
    ...(until !== undefined && { until }),
    filters: parseFilters(parameter("filters"), "any"),
  };
}
