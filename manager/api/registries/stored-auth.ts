/** Checks registry credentials, and gives them their stored form. No error message quotes them, because clients log errors. */
import { RegistryAuth } from "../../../shared/docker-api/registry.js";
import { checkShape } from "../../../shared/docker-api/validate.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";

/** Tokens have a few KB. Credentials are replicated, and are sent with every pull. */
const AUTH_LENGTH_MAX = 64 * 1024;

/** Like `readRegistryAuth`, for the value of the header. */
export function decodeRegistryAuth(encoded = ""): string | undefined {
  if (encoded === "") return undefined;
  try {
    return storedAuth(JSON.parse(Buffer.from(encoded, "base64url").toString("utf8")));
  } catch (cause) {
    if (cause instanceof MalformedRequestError) throw cause;
    throw new MalformedRequestError("invalid X-Registry-Auth header: it must be JSON in base64url");
  }
}

/**
 * @returns the JSON of a `RegistryAuth` with only the fields that are set; empty without a credential
 * @throws MalformedRequestError
 */
export function storedAuth(sent: unknown): string {
  const check = checkShape(RegistryAuth, sent ?? {});
  if (!check.ok) {
    const field = check.path === "" ? "they must be an object" : `${check.path} must be a text`;
    throw new MalformedRequestError(`invalid registry credentials: ${field}`);
  }
  const { username, password, identitytoken, registrytoken, serveraddress } = check.value;
  const credential = set({ username, password, identitytoken, registrytoken });
  if (Object.keys(credential).length === 0) return "";
  const auth = JSON.stringify({ ...credential, ...set({ serveraddress }) });
  if (auth.length <= AUTH_LENGTH_MAX) return auth;
  throw new MalformedRequestError(
    `registry credentials have ${auth.length} characters, the limit is ${AUTH_LENGTH_MAX}`,
  );
}

function set(fields: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value = ""]) => (value === "" ? [] : [[name, value]])),
  );
}
