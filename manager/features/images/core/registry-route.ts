/** The requests of the OCI Distribution Specification that the cluster's registry answers. */
import { RegistryError } from "../../../../shared/errors/registry-error.js";
import { isDigest } from "./manifest.js";

const PART = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
const REPOSITORY = new RegExp(`^${PART}(?:/${PART})*$`);
const REPOSITORY_LENGTH_MAX = 200;
const TAG = /^\w[\w.-]{0,127}$/;
const ROUTE =
  /^\/v2\/(.+)\/(blobs\/uploads|blobs|manifests|referrers|tags(?=\/list$)|copies)\/([^/]*)$/;

/** The name of the repository in the paths of requests between managers. */
export const PEER_REPOSITORY = "skep";

/** `copies` is Skep's own addition: a manager asks another manager to fetch a blob. */
const ACTIONS = {
  "GET blobs": "read-blob",
  "GET manifests": "read-manifest",
  "GET referrers": "list-referrers",
  "GET tags": "list-tags",
  "PUT manifests": "write-manifest",
  "POST blobs/uploads": "begin-upload",
  "PATCH blobs/uploads": "continue-upload",
  "PUT blobs/uploads": "end-upload",
  "DELETE blobs/uploads": "cancel-upload",
  "POST copies": "copy",
} as const;

export interface RegistryRoute {
  readonly action: (typeof ACTIONS)[keyof typeof ACTIONS];
  readonly repository: string;
  /** A digest, a tag, or the id of an upload. */
  readonly reference: string;
}

/** @param path without its query @throws RegistryError */
export function parseRegistryRoute(method: string, path: string): RegistryRoute {
  const [, repository = "", kind = "", last = ""] = ROUTE.exec(path) ?? [];
  const key = `${method === "HEAD" ? "GET" : method} ${kind}`;
  if (!Object.hasOwn(ACTIONS, key)) {
    const message = `the registry of the cluster does not answer ${method} ${path}`;
    throw new RegistryError("UNSUPPORTED", message, kind === "" ? 404 : 405);
  }
  const action = ACTIONS[key as keyof typeof ACTIONS];
  const reference = last.replace(/%3A/i, ":");
  const hasDigest = ["blobs", "copies", "referrers"].includes(kind) || reference.includes(":");
  if (hasDigest) checkedDigest(reference);
  // For a read, an invalid tag is only one that does not exist.
  const tag = action === "write-manifest" && !hasDigest ? reference : "latest";
  checkImageName(`${repository}:${tag}`);
  return { action, repository, reference };
}

/** @param name `repository:tag` @throws RegistryError */
export function checkImageName(name: string): void {
  const [repository = "", tag = "", ...rest] = name.split(":");
  const isShort = repository.length <= REPOSITORY_LENGTH_MAX;
  if (isShort && REPOSITORY.test(repository) && TAG.test(tag) && rest.length === 0) return;
  throw new RegistryError(
    "NAME_INVALID",
    `${name} is no valid name of an image: use up to ${REPOSITORY_LENGTH_MAX} lowercase letters, digits and separators, and a tag`,
  );
}

/** @throws RegistryError */
export function checkedDigest(text: string | null): string {
  if (text !== null && isDigest(text)) return text;
  throw new RegistryError("DIGEST_INVALID", `"${text ?? ""}" is no SHA-256 digest`);
}

/**
 * In the answer to a request for copies, this header says how many of the blobs the manager now
 * has.
 */
export const COPIED_HEADER = "x-skep-copied";
