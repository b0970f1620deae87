/** IPC messages between the benchmark and the process of one manager. */
import type { Storage } from "../report.js";

export interface StartRequest {
  readonly kind: "start";
  readonly id: string;
  readonly beginning: "bootstrap" | "join";
  readonly port: number;
  /** Address of each member, by id. */
  readonly addresses: Readonly<Record<string, string>>;
  readonly folder: string;
  readonly storage: Storage;
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly rootPem: string;
}

export interface LoadRequest {
  readonly kind: "load";
  /** Concurrent proposals. */
  readonly inFlight: number;
  readonly entryBytes: number;
  /** Excluded from the measurement. */
  readonly warmUpMs: number;
  readonly durationMs: number;
}

export type MemberRequest =
  | StartRequest
  | LoadRequest
  | { readonly kind: "add-voter"; readonly id: string }
  | { readonly kind: "status" };

export interface LoadFigures {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU time of all members per entry, which is comparable on a shared machine. */
  readonly cpuUs: number;
}

/** The part measured by the callers. */
export type LoadLatencies = Omit<LoadFigures, "cpuUs">;

export type MemberResponse =
  | { readonly kind: "done" }
  | { readonly kind: "load"; readonly figures: LoadLatencies }
  | {
      readonly kind: "status";
      /** Index of the member's last applied entry. */
      readonly applied: number;
      readonly digest: number;
      readonly cpuMs: number;
    };
