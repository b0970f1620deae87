/**
 * Resolves ids to names, with one request per id. An object that no longer exists is shown by its
 * id.
 */
import type { Client } from "../daemon/client.js";
import { DaemonResponseError } from "../errors.js";

export interface NameResolver {
  service(id: string): Promise<string>;
  node(id: string): Promise<string>;
}

/** `--no-resolve`: shows ids instead of names. */
export const IDS_AS_NAMES: NameResolver = {
  service: (id) => Promise.resolve(id),
  node: (id) => Promise.resolve(id),
};

export function createNameResolver(client: Client): NameResolver {
  const requests = new Map<string, Promise<string>>();
  const memoized = (key: string, request: () => Promise<string>): Promise<string> =>
    requests.getOrInsertComputed(key, request);
  return {
    service: (id) => memoized(`service ${id}`, () => serviceName(client, id)),
    node: (id) =>
      id === "" ? Promise.resolve("") : memoized(`node ${id}`, () => nodeName(client, id)),
  };
}

async function serviceName(client: Client, id: string): Promise<string> {
  const service = await undefinedIfRefused(client.request("GET /services/:id", { id }));
  return service?.Spec.Name ?? id;
}

async function nodeName(client: Client, id: string): Promise<string> {
  const node = await undefinedIfRefused(client.request("GET /nodes/:id", { id }));
  const candidates = [node?.Spec.Name, node?.Description.Hostname];
  return candidates.find((name) => name !== undefined && name !== "") ?? id;
}

async function undefinedIfRefused<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof DaemonResponseError) return undefined;
    throw error;
  }
}
