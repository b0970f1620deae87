/** Requests to a daemon that may be broken: Skep, Docker Swarm or an engine. */
import { Client, type RequestArguments } from "../../../cli/daemon/client.js";
import type { JsonRoute, ResponseOf } from "../../../shared/api-routes.js";
import { DemoFailure } from "../demo-failure.js";

const TIMEOUT_MS = 5_000;

/** @throws DemoFailure */
export async function callSocket<R extends JsonRoute>(
  socketPath: string,
  route: R,
  ...options: RequestArguments<R>
): Promise<ResponseOf<R>> {
  try {
    return await withClient(socketPath, (client) => client.request(route, ...options));
  } catch (cause) {
    throw new DemoFailure(`${route} failed: ${(cause as Error).message}`, { cause });
  }
}

/** All requests of `use` share one time limit, and the client is closed afterwards. */
export async function withClient<T>(
  socketPath: string,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const endpoint = { address: socketPath, target: { kind: "unix", socketPath } } as const;
  const client = new Client({ endpoint, apiVersion: "", signal: AbortSignal.timeout(TIMEOUT_MS) });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** A handler for `catch`, where failures are expected. */
export function ignoreFailure(error: unknown): undefined {
  if (!(error instanceof DemoFailure)) throw error;
}
