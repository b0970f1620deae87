/** `/skep/v1/client-certs`: issues, lists and revokes the certificates of clients. */
import { HOUR_MS, NS_PER_MS } from "../../../shared/core/time.js";
import {
  ClientCertificateRequest,
  type IssuedClientCertificate,
} from "../../../shared/docker-api/client-certificate.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import type { ClientCertificate } from "../../../shared/model/client-certificate.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { pathId, readJson } from "../request-input.js";
import { type RequestWithBody, type Route, route } from "../route.js";
import { writerFor } from "./client-writer.js";
import {
  addCertificate,
  checkClientName,
  revokeCertificates,
  showCertificate,
} from "./core/client-certificates.js";

const YEAR_MS = 365 * 24 * HOUR_MS;

export const clientCertificateRoutes: readonly Route[] = [
  route("GET /skep/v1/client-certs", {
    summary: "The certificates of clients",
    role: "viewer",
    handle: async (_request, context) =>
      await readCommitted(context, (view) =>
        listedIn(view).map((certificate) => showCertificate(certificate)),
      ),
  }),

  route("POST /skep/v1/client-certs", {
    summary: 'Issue a certificate; body `{"Name": "…", "Role": "viewer", "CSR": "PEM"}`',
    role: "admin",
    body: ClientCertificateRequest,
    handle: async (request, context, reply) => {
      const issued = await issue(request, context);
      reply.code(201);
      return issued;
    },
  }),

  route("DELETE /skep/v1/client-certs/:id", {
    summary: "Revoke a certificate by its id, or all of a name",
    role: "admin",
    handle: async (request, context) => {
      const revoked = await writerFor(request, context).update((tx) => {
        const result = revokeCertificates(listedIn(tx.view), pathId(request), tx.atMs);
        tx.apply({ kind: "update-cluster", clientCertificates: result.certificates });
        return result.revoked;
      });
      return { Revoked: revoked.map(({ id }) => id) };
    },
  }),
];

async function issue(
  request: RequestWithBody<ClientCertificateRequest>,
  context: ApiContext,
): Promise<IssuedClientCertificate> {
  const sent = readJson(request);
  const { Name: name = "", Role: role, CSR: csr = "", Expiry: expiry = 0 } = sent;
  checkClientName(name);
  if (role === undefined) throw new MalformedRequestError("a client certificate needs a Role");
  const lifeMs = expiry === 0 ? YEAR_MS : expiry / NS_PER_MS;
  if (lifeMs < HOUR_MS) throw new MalformedRequestError("Expiry must be an hour or more");
  const nowWallMs = context.clock.wallMs();
  const { issuer, store } = context.host.manager();
  const cluster = requireCluster(store.committed);
  const subject = { name, role, nowWallMs, lifeMs };
  const { id, certificatePem, expiresAtMs } = await issuer.certifyClient(cluster, csr, subject);
  const added: ClientCertificate = { id, name, role, createdAtMs: nowWallMs, expiresAtMs };
  await writerFor(request, context).update((tx) => {
    const clientCertificates = addCertificate(listedIn(tx.view), added, tx.atMs);
    tx.apply({ kind: "update-cluster", clientCertificates });
  });
  return { ID: id, Certificate: certificatePem, CA: rootsOf(cluster) };
}

function listedIn(view: StoreView): readonly ClientCertificate[] {
  return requireCluster(view).clientCertificates ?? [];
}

/** During a rotation managers still present certificates of either root. */
function rootsOf({ authority, rootRotation }: Cluster): string {
  return authority.certificatePem + (rootRotation?.certificatePem ?? "");
}

function requireCluster(view: StoreView): Cluster {
  const cluster = view.cluster();
  if (cluster === undefined) throw new FailedPreconditionError("the cluster has not been created");
  return cluster;
}
