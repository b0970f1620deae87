/** Maps each error code to its gRPC and HTTP status. */
import type { status } from "@grpc/grpc-js";

import type { ErrorCode } from "./cluster-error.js";

/** The header of a response with the code of its error, because several codes share a status. */
export const ERROR_CODE_HEADER = "x-skep-error-code";

export const STATUS_OF = {
  "invalid-argument": { grpc: "INVALID_ARGUMENT", http: 400 },
  "not-found": { grpc: "NOT_FOUND", http: 404 },
  "unknown-route": { grpc: "UNIMPLEMENTED", http: 404 },
  ambiguous: { grpc: "INVALID_ARGUMENT", http: 400 },
  "name-conflict": { grpc: "ALREADY_EXISTS", http: 409 },
  "already-exists": { grpc: "ALREADY_EXISTS", http: 409 },
  "stale-version": { grpc: "ABORTED", http: 409 }, // the caller re-reads and retries
  "failed-precondition": { grpc: "FAILED_PRECONDITION", http: 400 },
  "too-large": { grpc: "RESOURCE_EXHAUSTED", http: 413 },
  unauthenticated: { grpc: "UNAUTHENTICATED", http: 401 },
  "permission-denied": { grpc: "PERMISSION_DENIED", http: 403 },
  "no-leader": { grpc: "UNAVAILABLE", http: 503 },
  "not-a-manager": { grpc: "FAILED_PRECONDITION", http: 503 },
  locked: { grpc: "FAILED_PRECONDITION", http: 503 },
  "member-removed": { grpc: "FAILED_PRECONDITION", http: 503 },
  "proposal-dropped": { grpc: "UNAVAILABLE", http: 503 },
  "outcome-unknown": { grpc: "UNKNOWN", http: 503 },
  "try-again": { grpc: "RESOURCE_EXHAUSTED", http: 503 },
  "watch-expired": { grpc: "OUT_OF_RANGE", http: 410 }, // the caller reads everything again
  unavailable: { grpc: "UNAVAILABLE", http: 503 },
  unimplemented: { grpc: "UNIMPLEMENTED", http: 501 },
  "damaged-log": { grpc: "DATA_LOSS", http: 500 },
  "storage-failed": { grpc: "INTERNAL", http: 500 },
  "engine-failed": { grpc: "INTERNAL", http: 500 },
  "image-unavailable": { grpc: "NOT_FOUND", http: 404 },
} as const satisfies Record<ErrorCode, { grpc: keyof typeof status; http: number }>;
