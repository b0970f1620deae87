/** How `skepd` talks to the renewer's process: one request and one answer, as JSON, on each connection to its socket. */
import type { TlsIdentity } from "../../../../shared/rpc/tls-identity.js";
import type { RenewalPlan } from "../core/gates.js";

export interface ControlRequest {
  readonly plan: RenewalPlan;
  /** It is not passed in a file, because the key of a locked manager must not be on the disk. */
  readonly identity: TlsIdentity;
}

export type ControlAnswer = { readonly granted: readonly string[] } | { readonly error: string };

/** Each process has its own, so one whose start `skepd` could not record never gets a plan. */
export function socketName(pid: number): string {
  return `${pid}.sock`;
}
