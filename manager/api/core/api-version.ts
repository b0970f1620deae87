/** The versions of the Docker API that are supported. */
import { compareVersions } from "../../../shared/docker-api/core/versioned-path.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";

/** Newer clients negotiate down to it. */
export const API_VERSION = "1.55";
export const OLDEST_API_VERSION = "1.24";

/** @throws MalformedRequestError with Docker's wording, which clients compare. */
export function checkVersion(version: string): void {
  if (compareVersions(version, OLDEST_API_VERSION) < 0) {
    throw new MalformedRequestError(
      `client version ${version} is too old. Minimum supported API version is ${OLDEST_API_VERSION}, ` +
        "please upgrade your client to a newer version",
    );
  }
  if (compareVersions(version, API_VERSION) > 0) {
    throw new MalformedRequestError(
      `client version ${version} is too new. Maximum supported API version is ${API_VERSION}`,
    );
  }
}

/** Whether a request with this version can expect what was added in `added`. */
export function hasVersion(version = API_VERSION, added: string): boolean {
  return compareVersions(version, added) >= 0;
}
