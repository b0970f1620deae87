/**
 * The API over TCP, always with TLS 1.3. A client is known by its certificate alone, which the state
 * must list: no root has to vouch for it, so certificates outlive the root that issued them. Clients
 * without a valid one get an answer that says so.
 *
 * Managers know the list, and have the root's key to certify themselves. On other hosts no
 * connection succeeds.
 */
import type { AddressInfo, Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";

import { pause } from "../../shared/async/signals.js";
import { createCertificateRequest } from "../../shared/certificate-request.js";
import { DAY_MS, MINUTE_MS } from "../../shared/core/time.js";
import {
  ClusterError,
  UnauthenticatedError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { type ClientCertificate, isAccepted } from "../../shared/model/client-certificate.js";
import type { Cluster } from "../../shared/model/cluster.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { addressOfPeer } from "../../shared/rpc/caller.js";
import { formatHostPort, type HostPort } from "../../shared/rpc/host-port.js";
import { issueApiCertificate } from "../certificates/ca/api-certificates.js";
import { issuingRoot } from "../certificates/ca/core/root-rotation.js";
import type { ApiClient } from "./access/core/api-client.js";
import type { ApiManager } from "./api-host.js";
import type { ApiServer } from "./server.js";

export interface RemoteListenerOptions {
  readonly api: Pick<ApiServer, "accept">;
  /** @throws NotAManagerError */
  readonly manager: () => Pick<ApiManager, "readIndex" | "store">;
  /** Addresses and host names that clients use. */
  readonly names: () => readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The limit includes the connections of attached streams. */
const CONNECTIONS_MAX = 1_024;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** A revoked certificate loses its open connections within this time. */
const CHECK_PERIOD_MS = 1_000;
/** A client without access gets this long to send a request, and to read why it is refused. */
const REFUSAL_TIMEOUT_MS = 5_000;
const CERTIFICATE_LIFE_MS = 90 * DAY_MS;
/** The certificate is only kept in memory, and replaced long before it ends. */
const RENEWED_AFTER_MS = 30 * DAY_MS;
/** Time for a certificate that another manager has just issued to arrive here. */
const CATCH_UP_TIMEOUT_MS = 2_000;

const NO_CERTIFICATE =
  'the API over TCP needs a client certificate: "skep client-cert NAME --role ROLE" on a manager creates one';
const NOT_VALID =
  "the client certificate is not valid: it was revoked, has expired, or is of another cluster";

export class RemoteListener {
  readonly #options: RemoteListenerOptions;
  readonly #server: Server;
  readonly #closing = new AbortController();
  /** Each connection with the check of its client. A client that had no access from the start has no check. */
  readonly #connections = new Map<TLSSocket, (() => ApiClient) | undefined>();
  /** The sockets below TLS, including those whose handshake has not ended. */
  readonly #sockets = new Set<Socket>();
  /** What the present certificate was issued for. */
  #issuedFor = "";
  #renewAtMs = 0;
  /** Why the last certificate could not be issued. The same reason is logged only once. */
  #failure = "";

  /** @throws UnavailableError the address is in use, or not one of this host */
  static async listen(address: HostPort, options: RemoteListenerOptions): Promise<RemoteListener> {
    const listener = new RemoteListener(options);
    await listener.#open(address);
    await listener.#renewCertificate();
    void listener.#run();
    return listener;
  }

  private constructor(options: RemoteListenerOptions) {
    this.#options = options;
    this.#server = createServer({
      requestCert: true,
      // The certificate is compared with the list of the state instead.
      rejectUnauthorized: false,
      minVersion: "TLSv1.3",
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      // A client may close its half first, as `docker attach` does at the end of its input.
      allowHalfOpen: true,
      noDelay: true,
      // A client that has vanished would keep its upload or its stream for ever.
      keepAlive: true,
      keepAliveInitialDelay: MINUTE_MS,
    });
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    this.#server.on("secureConnection", (socket) => void this.#connected(socket));
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  async #open(address: HostPort): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once("error", (cause: Error) => {
        const where = formatHostPort(address);
        reject(
          new UnavailableError(`cannot serve the API on ${where}: ${cause.message}`, { cause }),
        );
      });
      this.#server.listen(address, resolve);
    });
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      await this.#renewCertificate();
      for (const [socket, client] of this.#connections)
        if (client !== undefined && !hasAccess(client)) socket.destroy();
      await pause(this.#options.clock, CHECK_PERIOD_MS, signal);
    }
  }

  /** Renews the certificate, also after a rotation of the root or a change of this host's address. */
  async #renewCertificate(): Promise<void> {
    const { clock, logger } = this.#options;
    const cluster = this.#cluster();
    if (cluster === undefined) return;
    const names = this.#options.names();
    const target = [issuingRoot(cluster).certificatePem, ...names].join("\n");
    if (target === this.#issuedFor && clock.nowMs() < this.#renewAtMs) return;
    try {
      const { csrPem, keyPem } = await createCertificateRequest();
      const validity = { nowWallMs: clock.wallMs(), lifeMs: CERTIFICATE_LIFE_MS };
      const { certificatePem } = await issueApiCertificate(cluster, csrPem, { names, ...validity });
      this.#server.setSecureContext({ cert: certificatePem, key: keyPem, minVersion: "TLSv1.3" });
      this.#issuedFor = target;
      this.#renewAtMs = clock.nowMs() + RENEWED_AFTER_MS;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      if (this.#failure !== error.message) logger.warn({ error }, "no API over TCP");
      this.#failure = error.message;
    }
  }

  async #connected(socket: TLSSocket): Promise<void> {
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#connections.delete(socket));
    const id = certificateIdOf(socket);
    const address = addressOfPeer(`${socket.remoteAddress ?? ""}:0`);
    const client = (): ApiClient => {
      if (id === undefined) throw new UnauthenticatedError(NO_CERTIFICATE);
      const certificate = this.#certificate(id);
      if (certificate === undefined || !isAccepted(certificate, this.#options.clock.wallMs()))
        throw new UnauthenticatedError(NOT_VALID);
      return { name: certificate.name, role: certificate.role, address };
    };
    if (id !== undefined && this.#certificate(id) === undefined) await this.#catchUp();
    if (socket.destroyed) return;
    const isAdmitted = hasAccess(client);
    this.#connections.set(socket, isAdmitted ? client : undefined);
    if (!isAdmitted) {
      const timer = this.#options.clock.after(REFUSAL_TIMEOUT_MS, () => socket.destroy());
      socket.once("close", () => timer.cancel());
    }
    this.#options.api.accept(socket, client);
  }

  #certificate(id: string): ClientCertificate | undefined {
    return this.#cluster()?.clientCertificates?.find((certificate) => certificate.id === id);
  }

  /** Returns undefined unless this host is a manager. */
  #cluster(): Cluster | undefined {
    try {
      return this.#options.manager().store.committed.cluster();
    } catch (error) {
      if (error instanceof ClusterError) return undefined;
      throw error;
    }
  }

  async #catchUp(): Promise<void> {
    const timeout = new AbortController();
    const timer = this.#options.clock.after(CATCH_UP_TIMEOUT_MS, () => timeout.abort());
    try {
      await this.#options.manager().readIndex(timeout.signal);
    } catch {
      // Without a leader, the list that this manager has decides.
    } finally {
      timer.cancel();
    }
  }
}

function hasAccess(client: () => ApiClient): boolean {
  try {
    client();
    return true;
  } catch {
    return false;
  }
}

/** Returns undefined if the client presented no certificate. */
function certificateIdOf(socket: TLSSocket): string | undefined {
  const { fingerprint256 } = socket.getPeerCertificate() as { readonly fingerprint256?: string };
  return fingerprint256?.replaceAll(":", "").toLowerCase();
}
