/**
 * Reads registry credentials from requests. Error messages never contain what was sent: clients log
 * them.
 */
import type { FastifyRequest } from "fastify";

import { REGISTRY_AUTH_HEADER } from "../../../shared/registry-auth-header.js";
import { decodeRegistryAuth } from "./stored-auth.js";

/**
 * The credential in `X-Registry-Auth` as it is stored.
 * @returns undefined without the header; empty if the client has no credential for the registry
 * @throws MalformedRequestError
 */
export function readRegistryAuth({ headers }: Pick<FastifyRequest, "headers">): string | undefined {
  return decodeRegistryAuth([headers[REGISTRY_AUTH_HEADER] ?? ""].flat().join(""));
}
