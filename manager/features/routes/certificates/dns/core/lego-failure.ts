/** Turns the log of a failed run of lego into one sentence without credentials. */
import { authorityText } from "../../../../../../shared/model/authority-text.js";
import { failureOf } from "../../core/acme-problem.js";
import type { FailedAttempt } from "../../core/attempts.js";

type LegoFailure = FailedAttempt & ReturnType<typeof failureOf>;

const ENTRY = /^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d /m;
const PREAMBLE =
  /Could not obtain certificates: |error: one or more domains had a problem: |\[[\w*.-]+\] |acme: (?!error: )/g;
const ACME_ERROR = /acme: error: (\d+) :: (\w+ :: \S+ :: )?(urn:\S+) :: (.*)/;

/** The values of these variables explain an error, and are no credentials. */
const PUBLIC_VARIABLE = /_(?:ALGORITHM|INTERVAL|NAMESERVER|REGION|TIMEOUT|TTL)$/;
/** A shorter part of a value would match ordinary words. */
const VALUE_PART = /[\w+/~-]{8,}/g;

/**
 * @param variables those that lego got; undefined if they are no longer known, so that nothing can
 * be quoted
 */
export function legoFailure(
  log: string,
  variables: ReadonlyMap<string, string> | undefined,
  nowMs: number,
): LegoFailure {
  const quote = (text: string): string =>
    variables ? authorityText(redacted(text, variables)) : "its settings have changed since";
  if (/flag provided but not defined|lego: not found/.test(log))
    return { kind: "refused", problem: "the image of --acme-dns-image does not have lego 4" };
  const last = (log.split(ENTRY).at(-1) ?? "")
    .replace(/\s*\n\s*/g, " ")
    .replace(PREAMBLE, "")
    .trim();
  const [, status, request, type, detail] = ACME_ERROR.exec(last) ?? [];
  if (detail !== undefined) {
    // Let's Encrypt names the end of a rate limit in its text, and lego prints no headers.
    const retryAfterMs =
      Date.parse(`${/retry after (\S+[ T][\d:]{8})/.exec(detail)?.[1] ?? ""}Z`) - nowMs;
    const isValidation = request === undefined && !last.includes("giving up after");
    return {
      ...failureOf(isValidation ? "complete" : "order", Number(status), { type, detail }),
      ...(retryAfterMs > 0 && { retryAfterMs }),
      problem: `the authority answered: ${quote(detail)}`,
    };
  }
  if (/^Could not create client|^\w+ \S+ giving up after|^(?:Post|Head) "/.test(last))
    return { kind: "unavailable", problem: `lego cannot use the directory: ${quote(last)}` };
  const [, providerError] = /error presenting token: (.*)/.exec(last) ?? [];
  if (providerError !== undefined)
    return {
      kind: "refused",
      problem: `lego cannot create the TXT record: ${quote(providerError)}`,
    };
  const [, lookupError] =
    /^(?:propagation: )?time limit exceeded: last error: (.*)/.exec(last) ?? [];
  const problem =
    lookupError === undefined
      ? `lego failed: ${quote(last)}`
      : `lego does not find its TXT record: ${quote(lookupError)}; with split DNS, set --acme-dns-resolver-add`;
  return { kind: "refused", problem };
}

/** Providers quote their requests, and a value may be a list of tokens or JSON. */
function redacted(text: string, variables: ReadonlyMap<string, string>): string {
  return [...variables]
    .filter(([name, value]) => value !== "" && !PUBLIC_VARIABLE.test(name))
    .flatMap(([, value]) => [value, encodeURIComponent(value), ...(value.match(VALUE_PART) ?? [])])
    .sort((a, b) => b.length - a.length)
    .reduce((rest, value) => rest.replaceAll(value, "***"), text)
    .replace(/\?[^\s"]+/g, "?***");
}
