/** Opens connections to the daemon: to a unix socket, over TCP with or without TLS, or through SSH. */
import { Agent } from "node:http";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectWithTls } from "node:tls";

import type { Endpoint, Environment, Link, SshTarget, Target } from "./endpoint.js";
import { oneHost } from "./ssh-link.js";

/** The certificates and the key, in PEM format. */
interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface ConnectionOptions {
  readonly env: Environment;
  readonly readFile: (path: string) => Uint8Array;
}

export class Connector {
  /** It keeps idle connections, because a progress display polls several times a second. */
  readonly agent = new Agent({ keepAlive: true });
  readonly #target: Exclude<Target, SshTarget>;
  readonly #options: ConnectionOptions | undefined;
  #certificates: Certificates | undefined;

  /** @param options for TLS and SSH */
  constructor({ address, target }: Endpoint, options?: ConnectionOptions) {
    this.#target = target.kind === "ssh" ? oneHost(address, options?.env ?? {}) : target;
    this.#options = options;
    if (target.kind === "unix" || target.kind === "tcp") return;
    this.agent.createConnection = () => {
      const socket = this.open("whole");
      // The agent would keep a half-closed connection, and a request on that never ends.
      return socket.once("end", () => socket.destroy());
    };
  }

  get link(): Link | undefined {
    return this.#target.kind === "link" ? this.#target : undefined;
  }

  close(): void {
    this.agent.destroy();
    this.link?.close();
  }

  /**
   * @param closing with `halves`, each direction of the connection ends by itself
   * @throws BadValueError if a certificate cannot be read
   */
  open(closing: "halves" | "whole"): Duplex {
    const target = this.#target;
    const allowHalfOpen = closing === "halves";
    switch (target.kind) {
      case "unix":
        return connect({ path: target.socketPath, allowHalfOpen });
      case "tcp":
        return connect({ host: target.host, port: target.port, noDelay: true, allowHalfOpen });
      case "tls": {
        const { host, port } = target;
        if (this.#options !== undefined) this.#certificates ??= readCertificates(this.#options);
        // Node's types lack `allowHalfOpen` here.
        const options = { host, port, allowHalfOpen, ...this.#certificates };
        return connectWithTls(options).setNoDelay(true);
      }
      case "link":
      case "stream":
        return target.open();
    }
  }
}

/** Reads the same files as `docker`: `ca.pem`, `cert.pem` and `key.pem`. */
function readCertificates({ env, readFile }: ConnectionOptions): Certificates {
  const folder = env["SKEP_CERT_PATH"] || env["DOCKER_CERT_PATH"] || `${env["HOME"] ?? ""}/.docker`;
  const read = (name: string): string =>
    Buffer.from(readFile(`${folder}/${name}.pem`)).toString("latin1");
  return { ca: read("ca"), cert: read("cert"), key: read("key") };
}
