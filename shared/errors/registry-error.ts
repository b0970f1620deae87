/** A refusal for which the OCI Distribution Specification has a code of its own. */
import { ClusterError } from "./cluster-error.js";

const HTTP_STATUS = {
  BLOB_UNKNOWN: 404,
  DIGEST_INVALID: 400,
  MANIFEST_UNKNOWN: 404,
  NAME_INVALID: 400,
  NAME_UNKNOWN: 404,
  PAGINATION_NUMBER_INVALID: 400,
  RANGE_INVALID: 416,
  UNSUPPORTED: 405,
} as const;

export class RegistryError extends ClusterError {
  readonly code: "invalid-argument" | "not-found";
  readonly registryCode: keyof typeof HTTP_STATUS;
  readonly httpStatus: number;

  constructor(registryCode: keyof typeof HTTP_STATUS, message: string, httpStatus?: number) {
    super(message);
    this.registryCode = registryCode;
    this.httpStatus = httpStatus ?? HTTP_STATUS[registryCode];
    this.code = this.httpStatus === 404 ? "not-found" : "invalid-argument";
  }
}
