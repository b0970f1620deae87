/** What an error of an ACME server means for the next attempt. */
import type { FailureKind } from "../../../../shared/records/certificates.js";

/** RFC 8555, 6.7. */
export interface AcmeProblem {
  readonly type?: unknown;
  readonly detail?: unknown;
}

/** @returns `lost`: what must be created again */
export function failureOf(
  step: "register" | "contact" | "order" | "complete" | "renewal",
  status: number,
  { type, detail }: AcmeProblem,
): { readonly kind: FailureKind; readonly lost?: "account" | "order" } {
  const name = /^urn:ietf:params:acme:error:(\w+)$/.exec(String(type))?.[1];
  if (name === "rateLimited" || status === 429) return { kind: "rate-limited" };
  // The second is the error of an order that an earlier leader is finalizing at this moment.
  if (status >= 500 || name === undefined || name === "orderNotReady")
    return { kind: "unavailable" };
  if (step === "register") return { kind: "refused" };
  if (name === "accountDoesNotExist") return { kind: "unavailable", lost: "account" };
  // The type alone is also that of a name that the account may not have.
  if (name === "unauthorized" && /account.*(deactivated|not valid)/i.test(String(detail)))
    return { kind: "refused", lost: "account" };
  return step === "complete" ? { kind: "invalid", lost: "order" } : { kind: "refused" };
}
