/** Opens connections to the daemon: to a unix socket, over TCP with or without TLS, or through SSH. */
import { Agent } from "node:http";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectWithTls } from "node:tls";

import type { Endpoint, Environment, Target } from "./endpoint.js";
import { sshArguments, SshSocket, startSsh } from "./ssh-socket.js";

/** PEM */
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
  readonly #target: Target;
  readonly #options: ConnectionOptions | undefined;
  #certificates: Certificates | undefined;

  /** @param options for TLS and SSH */
  constructor({ target }: Endpoint, options?: ConnectionOptions) {
    this.#target = target;
    this.#options = options;
  }

  /** The agent keeps idle connections, because a progress display polls several times a second. */
  agent(): Agent {
    const agent = new Agent({ keepAlive: true });
    const isDirect = this.#target.kind === "unix" || this.#target.kind === "tcp";
    return isDirect ? agent : Object.assign(agent, { createConnection: () => this.open("whole") });
  }

  /**
   * @param closing `halves`: each direction ends by itself
   * @throws BadValueError a certificate cannot be read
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
      case "ssh":
        return new SshSocket(() => startSsh(sshArguments(target), this.#options?.env ?? {}));
      case "stream":
        return target.open();
    }
  }
}

/** Reads the same files as `docker`: `ca.pem`, `cert.pem` and `key.pem` in `DOCKER_CERT_PATH`. */
function readCertificates({ env, readFile }: ConnectionOptions): Certificates {
  const folder = env["DOCKER_CERT_PATH"] || `${env["HOME"] ?? ""}/.docker`;
  const read = (name: string): string =>
    Buffer.from(readFile(`${folder}/${name}.pem`)).toString("latin1");
  return { ca: read("ca"), cert: read("cert"), key: read("key") };
}
