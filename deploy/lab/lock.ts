/**
 * A lock between processes, released by the kernel when its owner exits. It is an abstract unix
 * socket, unix(7), which leaves no file behind.
 */
import { once } from "node:events";
import { createServer } from "node:net";

import { LabError } from "./lab-error.js";

export interface Lock extends AsyncDisposable {
  release(): Promise<void>;
}

/**
 * @param holder description of the owner, for the error message.
 * @throws LabError if another process holds the lock.
 */
export async function takeLock(name: string, holder: string): Promise<Lock> {
  const server = createServer();
  server.listen(`\0${name}`);
  try {
    await once(server, "listening");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "EADDRINUSE") throw cause;
    throw new LabError(`${holder} is in progress: wait for it, or interrupt it with Ctrl-C`, {
      cause,
    });
  }
  server.unref();
  const release = async (): Promise<void> => {
    if (!server.listening) return;
    server.close();
    await once(server, "close");
  };
  return { release, [Symbol.asyncDispose]: release };
}
