/** Resolves the networks, secrets and configs named in flags to the ids that the API requires. */
import type {
  ConfigFileReference,
  ContainerSpec,
  CredentialSpec,
  SecretReference,
} from "../../shared/docker-api/container-spec.js";
import type { NetworkAttachmentConfig } from "../../shared/docker-api/task-spec.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import type { FileReference } from "../flags/attachments.js";
import { filterQuery } from "../flags/filter.js";

export async function networkId(client: Client, reference: string): Promise<string> {
  const network = await client.request("GET /networks/:id", {
    id: reference,
    query: { scope: "swarm" },
  });
  return network.Id;
}

/** The result is sorted by id, so that reordering the flags does not change the spec. */
export async function resolveNetworks(
  client: Client,
  attachments: readonly NetworkAttachmentConfig[],
): Promise<NetworkAttachmentConfig[]> {
  const attached = await Promise.all(
    attachments.map(async (attachment) => ({
      ...attachment,
      Target: await networkId(client, attachment.Target ?? ""),
    })),
  );
  return attached.toSorted((a, b) => (a.Target < b.Target ? -1 : 1));
}

/** @throws UsageError if a secret does not exist, or if two have the same target file */
export async function resolveSecrets(
  findIds: FindIds,
  references: readonly FileReference[],
): Promise<SecretReference[]> {
  checkTargets("secret", references);
  const ids = await findIds(
    "secret",
    references.map(({ name }) => name),
  );
  return references.map(({ name, file }) => ({
    File: file,
    SecretID: idOf(ids, "secret", name),
    SecretName: name,
  }));
}

/** @throws UsageError if a config does not exist, or if two have the same target file */
export async function resolveConfigs(
  findIds: FindIds,
  references: readonly FileReference[],
): Promise<ConfigFileReference[]> {
  checkTargets("config", references);
  const ids = await findIds(
    "config",
    references.map(({ name }) => name),
  );
  return references.map(({ name, file }) => ({
    File: file,
    ConfigID: idOf(ids, "config", name),
    ConfigName: name,
  }));
}

/**
 * Sets the credential spec. One that is stored in a config is referenced by its id, and the config
 * is added to the container's configs with `Runtime` instead of a target file.
 */
export async function withCredentialSpec(
  findIds: FindIds,
  container: ContainerSpec,
  credentials: CredentialSpec,
): Promise<ContainerSpec> {
  const { Config: name } = credentials;
  const configs = (container.Configs ?? []).filter(({ Runtime: runtime }) => runtime === undefined);
  if (name === undefined) {
    return { ...container, Configs: configs, Privileges: { CredentialSpec: credentials } };
  }
  const id = idOf(await findIds("config", [name]), "config", name);
  return {
    ...container,
    Configs: [...configs, { ConfigID: id, ConfigName: name, Runtime: {} }],
    Privileges: { ...container.Privileges, CredentialSpec: { Config: id } },
  };
}

/** The ids of the secrets or configs with these names that exist. */
export type FindIds = (
  kind: "secret" | "config",
  names: readonly string[],
) => Promise<ReadonlyMap<string, string>>;

export function idsIn(client: Client): FindIds {
  return async (kind, names) => {
    if (names.length === 0) return new Map();
    const query = { filters: filterQuery({ name: names }) };
    const found = await client.request(`GET /${kind}s`, { query });
    return new Map(found.map(({ ID: id, Spec: spec }) => [spec.Name ?? "", id]));
  };
}

function idOf(ids: ReadonlyMap<string, string>, kind: string, name: string): string {
  const id = ids.get(name);
  if (id === undefined) throw new UsageError(`${kind} not found: ${name}`);
  return id;
}

function checkTargets(kind: string, references: readonly FileReference[]): void {
  const seen = new Set<string>();
  for (const { name, file } of references) {
    if (seen.has(file.Name))
      throw new UsageError(`duplicate ${kind} target for ${name} not allowed`);
    seen.add(file.Name);
  }
}
