/**
 * `GET /distribution/{image}/json` looks up the digest of an image. The engine answers it; a request
 * without a credential of its own gets the cluster's.
 */
import type { IncomingMessage } from "node:http";

import { NotAManagerError } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { authsFor } from "../../../shared/model/registry-credential.js";
import { registryOfImage } from "../../../shared/model/registry-host.js";
import { encodeRegistryAuth, REGISTRY_AUTH_HEADER } from "../../../shared/registry-auth-header.js";
import type { StoreView } from "../../store/core/view.js";
import type { ApiHost } from "../api-host.js";
import { readRegistryAuth } from "./registry-auth.js";

const DISTRIBUTION = /^\/distribution\/([^?]+)\/json(?=\?|$)/;

/**
 * @param path without its version
 * @returns the headers to set in the request to the engine
 */
export function distributionHeaders(
  { method, headers }: Pick<IncomingMessage, "method" | "headers">,
  path: string,
  host: ApiHost,
): Readonly<Record<string, string>> {
  const image = method === "GET" ? DISTRIBUTION.exec(path)?.[1] : undefined;
  if (image === undefined || hasCredential(headers)) return {};
  const registry = registryOfImage(image);
  const credential = committedState(host)?.registryCredential(registry);
  const [auth] = authsFor(registry, credential === undefined ? [] : [credential]);
  return auth === undefined ? {} : { [REGISTRY_AUTH_HEADER]: encodeRegistryAuth(auth) };
}

function hasCredential(headers: IncomingMessage["headers"]): boolean {
  try {
    return (readRegistryAuth({ headers }) ?? "") !== "";
  } catch (cause) {
    if (cause instanceof MalformedRequestError) return true; // for the engine to judge
    throw cause;
  }
}

/** Returns undefined on a worker, which has no state and so no credentials. */
function committedState(host: ApiHost): StoreView | undefined {
  try {
    return host.manager().store.committed;
  } catch (cause) {
    if (cause instanceof NotAManagerError) return undefined;
    throw cause;
  }
}
