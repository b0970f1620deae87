/** What an error of an ACME server says, and what it means for the next attempt. */
import { authorityText } from "../../../../../shared/model/authority-text.js";
import type { FailureKind } from "../../../../../shared/records/certificates.js";

/** A problem document, as in RFC 8555, 6.7. */
export interface AcmeProblem {
  readonly type?: unknown;
  readonly detail?: unknown;
  /** The causes for single names. `detail` may then only refer to them. */
  readonly subproblems?: unknown;
}

/** @returns undefined if the authority has given neither a text nor a type */
export function describeProblem({ type, detail, subproblems }: AcmeProblem): string | undefined {
  const summary = [detail, type].find((text) => typeof text === "string") ?? "";
  const parts = Array.isArray(subproblems) ? (subproblems as (AcmeProblem | null)[]) : [];
  const causes = parts
    .map((part) => part?.detail)
    .filter((cause) => typeof cause === "string")
    .filter((cause) => !summary.includes(cause));
  const texts = [summary, ...causes].filter((text) => text !== "");
  return texts.length === 0 ? undefined : authorityText(texts.join("; "));
}

const TOO_MANY_REQUESTS = 429;
const FIRST_SERVER_ERROR = 500;

/** @returns `lost`: what must be created again */
export function failureOf(
  step: "register" | "contact" | "order" | "complete" | "renewal",
  status: number,
  { type, detail }: AcmeProblem,
): { readonly kind: FailureKind; readonly lost?: "account" | "order" } {
  const name = /^urn:ietf:params:acme:error:(\w+)$/.exec(String(type))?.[1];
  if (name === "rateLimited" || status === TOO_MANY_REQUESTS) return { kind: "rate-limited" };
  // `orderNotReady` is the error for an order that an earlier leader is finalizing at this moment.
  if (status >= FIRST_SERVER_ERROR || name === undefined || name === "orderNotReady")
    return { kind: "unavailable" };
  if (step === "register") return { kind: "refused" };
  if (name === "accountDoesNotExist") return { kind: "unavailable", lost: "account" };
  // `unauthorized` is also the error for a name that the account may not have, so the text decides.
  if (name === "unauthorized" && /account.*(deactivated|not valid)/i.test(String(detail)))
    return { kind: "refused", lost: "account" };
  return step === "complete" ? { kind: "invalid", lost: "order" } : { kind: "refused" };
}
