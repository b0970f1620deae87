/** The audit log. All of it is an extension of Skep. */

export type AuditOutcome = "done" | "failed" | "refused";

/** An entry of `GET /skep/v1/audit`. */
export interface ShownAuditEntry {
  readonly Time: string;
  /** Name of the client's certificate; `local` for users of a unix socket. */
  readonly User: string;
  readonly Role: string;
  /** IP address, or the host whose socket was used. */
  readonly Address: string;
  /** The client's `User-Agent`, which is not verified. */
  readonly Agent: string;
  readonly Action: string;
  readonly Object: { readonly Type: string; readonly ID: string; readonly Name: string };
  /** Names of the changed fields. */
  readonly Fields: readonly string[];
  readonly Outcome: AuditOutcome;
  readonly Attempts: number;
}

export interface AuditRoutes {
  "GET /skep/v1/audit": { response: readonly ShownAuditEntry[] };
  "POST /skep/v1/audit": { body: unknown[]; response: undefined };
}
