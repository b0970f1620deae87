/** Secrets and configs: data that tasks read as files. */
import type { ConfigSpec } from "../docker-api/config.js";
import type { SecretSpec } from "../docker-api/secret.js";
import type { ConfigId, SecretId } from "./ids.js";

interface StoredFile<Id, Spec> {
  readonly id: Id;
  /** Sequence number of the store at the last change by a user. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: Omit<Spec, "Data">;
  /** The data is in base64. It is never empty, and never changes. */
  readonly data: string;
}

export type Secret = StoredFile<SecretId, SecretSpec>;
export type Config = StoredFile<ConfigId, ConfigSpec>;

/** An earlier version has this label with the name that the current version has now. */
export const VERSION_OF_LABEL = "skep.version-of";

/** A file that `skep deploy` has shipped has this label with its path in the project. */
export const SHIPPED_LABEL = "skep.shipped";

/**
 * Whether a reference may use `name` for the secret or config. Services keep their references to an
 * earlier version, which rotation renames.
 */
export function isKnownAs(file: Secret | Config | undefined, name: string): boolean {
  return file?.spec.Name === name || file?.spec.Labels?.[VERSION_OF_LABEL] === name;
}
