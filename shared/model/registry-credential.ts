/**
 * Credentials for pulling images: kept by a user for a whole registry, or sent with a service. They
 * are stored apart from specs, which every reader of the API sees.
 */
import type { RegistryAuth } from "../docker-api/registry.js";
import { registryHost } from "./registry-host.js";

export interface RegistryCredential {
  /** The registry's host, or the id of the service that the credential was sent with. */
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  /** When `auth` last changed. */
  readonly updatedAtMs: number;
  /** A `RegistryAuth` as JSON; empty if the service's current spec came without one. */
  readonly auth: string;
  /** The credential of the service's previous spec. */
  readonly previousAuth?: string;
}

/**
 * The credentials to try for an image of `registry`: the one that changed last comes first, those of
 * previous specs come last. None is sent to a registry other than the one that it names.
 */
export function authsFor(
  registry: string,
  credentials: readonly RegistryCredential[],
): readonly string[] {
  const newestFirst = credentials.toSorted((a, b) => b.updatedAtMs - a.updatedAtMs);
  const auths = [
    ...newestFirst.map(({ auth }) => auth),
    ...newestFirst.map(({ previousAuth = "" }) => previousAuth),
  ];
  return [...new Set(auths)].filter((auth) => isFor(registry, auth));
}

/** Drops the credentials for other registries, and returns undefined if none is left. */
export function limitedTo(
  registry: string,
  { auth, previousAuth = "", ...rest }: RegistryCredential,
): RegistryCredential | undefined {
  const isCurrent = isFor(registry, auth);
  const isPrevious = isFor(registry, previousAuth);
  if (!isCurrent && !isPrevious) return undefined;
  return { ...rest, auth: isCurrent ? auth : "", ...(isPrevious && { previousAuth }) };
}

function isFor(registry: string, auth: string): boolean {
  if (auth === "") return false;
  const { serveraddress: address = "" } = JSON.parse(auth) as RegistryAuth;
  return address === "" || registryHost(address) === registry;
}
