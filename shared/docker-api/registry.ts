/** Logins to image registries. The routes under `/skep/v1/registries` are extensions of Skep. */
import type { Static } from "@sinclair/typebox";

import { struct, Text } from "./schema.js";

/** Docker's `AuthConfig`: the body of `POST /auth`, and the content of `X-Registry-Auth`. */
export const RegistryAuth = struct({
  username: Text,
  password: Text,
  /** Replaces the password: the registry exchanges it for access tokens. */
  identitytoken: Text,
  /** An access token, sent to the registry unchanged. */
  registrytoken: Text,
  serveraddress: Text,
});
export type RegistryAuth = Static<typeof RegistryAuth>;

/** A registry that the cluster has a credential for. */
export interface RegistryLogin {
  readonly Server: string;
  /** Empty if the credential is only a token. */
  readonly Username: string;
  readonly CreatedAt: string;
  /** When the credential last changed. */
  readonly UpdatedAt: string;
  /** Names of the services with images of this registry. */
  readonly Services: readonly string[];
}

export interface RegistryRoutes {
  "GET /skep/v1/registries": { response: readonly RegistryLogin[] };
  "POST /skep/v1/registries/login": { body: RegistryAuth; response: undefined };
  "DELETE /skep/v1/registries/:id": { response: undefined };
  "POST /auth": { body: RegistryAuth; response: { IdentityToken?: string } | undefined };
}
