/** Requests to a daemon that may be broken: Skep, Docker Swarm or an engine. */
import { type CallOptions, Client, type Method } from "../../../cli/daemon/client.js";
import { DemoFailure } from "../demo-failure.js";

const TIMEOUT_MS = 5_000;

/** @throws DemoFailure */
export async function callSocket<T>(
  socketPath: string,
  method: Method,
  path: string,
  options: CallOptions = {},
): Promise<T> {
  const endpoint = { address: socketPath, target: { kind: "unix", socketPath } } as const;
  const client = new Client({ endpoint, apiVersion: "", signal: AbortSignal.timeout(TIMEOUT_MS) });
  try {
    return await client.call<T>(method, path, options);
  } catch (cause) {
    throw new DemoFailure(`${method} ${path} failed: ${(cause as Error).message}`, { cause });
  } finally {
    client.close();
  }
}

/** A handler for `catch`, where failures are expected. */
export function ignoreFailure(error: unknown): undefined {
  if (!(error instanceof DemoFailure)) throw error;
}
