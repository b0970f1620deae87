/**
 * `/skep/v1/registries`: the credentials that the cluster keeps for image registries. An extension
 * to Docker's API. Secrets are never returned.
 */
import { Type } from "@sinclair/typebox";

import type { RegistryAuth } from "../../../shared/docker-api/registry.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { RegistryCredential } from "../../../shared/model/registry-credential.js";
import { isRegistryHost, registryHost } from "../../../shared/model/registry-host.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import { idempotent, pathId, readJson } from "../request-input.js";
import { type RequestWithBody, type Route, route } from "../route.js";
import { showRegistryLogins } from "./core/show-registry-logins.js";
import { storedAuth } from "./stored-auth.js";

/** `storedAuth` checks the fields, with messages that quote no value. */
const UncheckedLogin = Type.Unsafe<RegistryAuth>(Type.Unknown());

const replay = (): void => undefined;

export const registryRoutes: readonly Route[] = [
  route("GET /skep/v1/registries", {
    summary: "The logins, without their secrets",
    role: "viewer",
    handle: async (_request, context) => await readCommitted(context, showRegistryLogins),
  }),

  route("POST /skep/v1/registries/login", {
    summary: "Store a login, unchecked; body as in `POST /auth`",
    role: "operator",
    isRepeatable: true,
    body: UncheckedLogin,
    handle: async (request, context) => {
      const store = writerFor(request, context);
      const registryCredential = readLogin(request);
      await store.update(
        (tx) => {
          tx.apply({ kind: "put-registry-credential", registryCredential });
        },
        idempotent(request, "login-registry", replay),
      );
    },
  }),

  route("DELETE /skep/v1/registries/:id", {
    summary: "Remove the login of this server",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      const store = writerFor(request, context);
      const credentialId = checkedHost(pathId(request));
      await store.update(
        (tx) => {
          tx.apply({ kind: "remove-registry-credential", credentialId });
        },
        idempotent(request, "logout-registry", replay),
      );
      reply.code(204);
    },
  }),
];

/** @throws MalformedRequestError without the password, which the usual messages might quote */
function readLogin(request: RequestWithBody<RegistryAuth>): RegistryCredential {
  const auth = storedAuth(readUnknown(request));
  if (auth === "") throw new MalformedRequestError("the registry credentials are empty");
  const { serveraddress = "" } = JSON.parse(auth) as RegistryAuth;
  const id = checkedHost(serveraddress);
  return { id, version: 0, createdAtMs: 0, updatedAtMs: 0, auth };
}

function readUnknown(request: RequestWithBody<RegistryAuth>): unknown {
  try {
    return readJson(request);
  } catch {
    throw new MalformedRequestError("a login must be JSON, with this content type");
  }
}

/** @throws MalformedRequestError */
function checkedHost(address: string): string {
  const host = registryHost(address);
  if (isRegistryHost(host)) return host;
  throw new MalformedRequestError(
    `invalid registry ${JSON.stringify(host)}: must be a host as in the names of its images, such as registry.example.com:5000`,
  );
}
