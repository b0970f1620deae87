/**
 * `/skep/v1/registries`: the credentials that the cluster keeps for image registries. An extension
 * to Docker's API. Secrets are never returned.
 */
import { Type } from "@sinclair/typebox";
import type { FastifyInstance } from "fastify";

import type { RegistryAuth } from "../../../shared/docker-api/registry.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { RegistryCredential } from "../../../shared/model/registry-credential.js";
import { isRegistryHost, registryHost } from "../../../shared/model/registry-host.js";
import { storedAuth } from "../../images/registry-auth.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { idempotent, pathId, readJson } from "../request-input.js";
import { type RequestWithBody, serve } from "../route-handler.js";
import { showRegistryLogins } from "./core/show-registry-logins.js";

const replay = (): void => undefined;

export function serveRegistries(app: FastifyInstance, context: ApiContext): void {
  serve(
    app,
    "GET /skep/v1/registries",
    async () => await readCommitted(context, showRegistryLogins),
  );

  serve(app, "POST /skep/v1/registries/login", async (request) => {
    const store = writerFor(request, context);
    const registryCredential = readLogin(request);
    await store.update(
      (tx) => {
        tx.apply({ kind: "put-registry-credential", registryCredential });
      },
      idempotent(request, "login-registry", replay),
    );
  });

  serve(app, "DELETE /skep/v1/registries/:id", async (request, reply) => {
    const store = writerFor(request, context);
    const credentialId = checkedHost(pathId(request));
    await store.update(
      (tx) => {
        tx.apply({ kind: "remove-registry-credential", credentialId });
      },
      idempotent(request, "logout-registry", replay),
    );
    reply.code(204);
  });
}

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
    return readJson(request, Type.Unknown());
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
