/** Validates a request to turn a maintenance page on or off. */
import { KIB } from "../../../../shared/core/bytes.js";
import { DAY_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { RouteMaintenanceRequest } from "../../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { syntaxProblem } from "../../../../shared/model/settings/syntax.js";
import { ADDRESS_RANGE } from "../../../../shared/model/settings/table/router.js";

/** A page has its styles and images inline, because their routes show the page too. */
const PAGE_BYTES_MAX = 256 * KIB;

const ALLOWED_MAX = 100;

export const RETRY_AFTER_S = 300;

const RETRY_AFTER_MAX_S = (7 * DAY_MS) / SECOND_MS;

/** @throws InvalidArgumentError */
export function checkRequest(request: RouteMaintenanceRequest): void {
  const { All, Allow = [], Names = [], Page, RetryAfterSeconds = RETRY_AFTER_S, Stack } = request;
  if ([All === true, Names.length > 0, Stack !== undefined].filter(Boolean).length !== 1)
    throw new InvalidArgumentError("the request needs exactly one of Names, Stack and All");
  if (Page?.trim() === "") throw new InvalidArgumentError("the page is empty");
  if (Page?.includes("\0"))
    throw new InvalidArgumentError("the page is binary or UTF-16: save it as HTML in UTF-8");
  if (Buffer.byteLength(Page ?? "") > PAGE_BYTES_MAX)
    throw new InvalidArgumentError(`the page is larger than ${PAGE_BYTES_MAX / KIB} KiB`);
  if (RetryAfterSeconds < 1 || RetryAfterSeconds > RETRY_AFTER_MAX_S)
    throw new InvalidArgumentError("the time for Retry-After must be from 1s to 168h");
  if (Allow.length > ALLOWED_MAX)
    throw new InvalidArgumentError(`at most ${ALLOWED_MAX} ranges can be allowed`);
  for (const range of Allow) {
    const problem = syntaxProblem(ADDRESS_RANGE, range);
    if (problem !== undefined)
      throw new InvalidArgumentError(`invalid range of allowed clients: ${problem}`);
  }
}
