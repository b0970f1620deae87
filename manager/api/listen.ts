/** Opens the API's unix socket, or takes over one that systemd has opened. */
import { lstatSync, unlinkSync } from "node:fs";
import type { Server } from "node:http";
import { connect } from "node:net";

import { UnavailableError } from "../../shared/errors/cluster-error.js";

/**
 * Unix sockets only: access to the API equals root access, so a TCP port would need client
 * certificates.
 */
export type ListenAddress =
  | { readonly path: string }
  /** A listening socket that this process inherited. Its file stays when the server closes. */
  | { readonly fd: number };

/** The socket has the mode of Docker's own: write access to it equals root access. */
const SOCKET_UMASK = 0o117;

/** @throws UnavailableError another process listens on this address. */
export async function listenOn(server: Server, address: ListenAddress): Promise<void> {
  if ("path" in address) await removeStaleSocket(address.path);
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    // `listen` creates the socket synchronously, so the umask applies to it from the start.
    const umask = process.umask(SOCKET_UMASK);
    server.listen(address, () => {
      server.off("error", reject);
      resolve();
    });
    process.umask(umask);
  });
}

/**
 * A killed daemon leaves its socket file behind; the socket of a running one must not be removed.
 */
async function removeStaleSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isSocket()) {
    throw new UnavailableError(`cannot listen on ${path}: the file exists and is not a socket`);
  }
  if (await isListening(path)) {
    throw new UnavailableError(`cannot listen on ${path}: another process is listening on it`);
  }
  unlinkSync(path);
}

function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect(path);
    probe.once("connect", () => {
      probe.destroy();
      resolve(true);
    });
    probe.once("error", () => resolve(false));
  });
}
