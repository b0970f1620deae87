/** The header `X-Registry-Auth`: a credential as JSON in base64url. */

export const REGISTRY_AUTH_HEADER = "x-registry-auth";

/** Adds the padding that Node omits: without it, engines ignore the credential and report nothing. */
export function encodeRegistryAuth(json: string): string {
  return Buffer.from(json).toString("base64").replaceAll("+", "-").replaceAll("/", "_");
}
