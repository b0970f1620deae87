/** Lets one piece of code handle secrets and configs, which differ only in their table, their size, and who can read them. */
import type { ContainerSpec } from "../../../../shared/docker-api/container-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import type { ConfigId, SecretId } from "../../../../shared/model/ids.js";
import { checkNotReserved } from "../../../../shared/model/reserved-secrets.js";
import type { Config, Secret } from "../../../../shared/model/secret.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";

export type StoredFile = Secret | Config;

export interface FileReference {
  readonly id: string;
  readonly name: string;
}

export interface FileKind {
  readonly kind: "secret" | "config";
  /** The data must be smaller than this. */
  readonly bytesLimit: number;
  /** Whether the API returns the data. */
  readonly isReadable: boolean;
  /** Call this before any comparison with the data, whose result would confirm a guess of a reserved secret. */
  readonly checkNotReserved: (name: string | undefined) => void;
  readonly all: (view: StoreView) => readonly StoredFile[];
  readonly byName: (view: StoreView, name: string) => StoredFile | undefined;
  readonly create: (file: StoredFile) => Change;
  readonly update: (id: string, spec: StoredFile["spec"], expectedVersion?: number) => Change;
  readonly remove: (id: string) => Change;
  readonly references: (container: ContainerSpec) => readonly FileReference[];
  /** Replaces each reference for which `replace` returns another. */
  readonly mapReferences: (container: ContainerSpec, replace: ReplaceReference) => ContainerSpec;
}

export type ReplaceReference = (reference: FileReference) => FileReference | undefined;

export const SECRET: FileKind = {
  kind: "secret",
  bytesLimit: 500 * 1024,
  isReadable: false,
  checkNotReserved,
  all: (view) => view.secrets(),
  byName: (view, name) => view.secretByName(name),
  create: (file) => ({ kind: "create-secret", secret: file as Secret }),
  update: (id, spec, expectedVersion) => ({
    kind: "update-secret",
    secretId: id as SecretId,
    spec,
    ...(expectedVersion !== undefined && { expectedVersion }),
  }),
  remove: (id) => ({ kind: "remove-secret", secretId: id as SecretId }),
  references: ({ Secrets: secrets = [] }) =>
    secrets.map(({ SecretID: id = "", SecretName: name = "" }) => ({ id, name })),
  mapReferences: ({ Secrets: secrets = [], ...container }, replace) => ({
    ...container,
    Secrets: secrets.map((secret) => {
      const found = replace({ id: secret.SecretID ?? "", name: secret.SecretName ?? "" });
      return found === undefined
        ? secret
        : { ...secret, SecretID: found.id, SecretName: found.name };
    }),
  }),
};

export const CONFIG: FileKind = {
  kind: "config",
  bytesLimit: 1000 * 1024,
  isReadable: true,
  checkNotReserved: () => undefined,
  all: (view) => view.configs(),
  byName: (view, name) => view.configByName(name),
  create: (file) => ({ kind: "create-config", config: file as Config }),
  update: (id, spec, expectedVersion) => ({
    kind: "update-config",
    configId: id as ConfigId,
    spec,
    ...(expectedVersion !== undefined && { expectedVersion }),
  }),
  remove: (id) => ({ kind: "remove-config", configId: id as ConfigId }),
  references: ({ Configs: configs = [] }) =>
    configs.map(({ ConfigID: id = "", ConfigName: name = "" }) => ({ id, name })),
  mapReferences: replaceConfigs,
};

/** The credential spec of a Windows container refers to one of its configs by id. */
function replaceConfigs(container: ContainerSpec, replace: ReplaceReference): ContainerSpec {
  const { Configs: configs = [], Privileges: privileges } = container;
  const newIds = new Map<string, string>();
  const Configs = configs.map((config) => {
    const { ConfigID: id = "", ConfigName: name = "" } = config;
    const found = replace({ id, name });
    if (found === undefined) return config;
    newIds.set(id, found.id);
    return { ...config, ConfigID: found.id, ConfigName: found.name };
  });
  const credentials = privileges?.CredentialSpec;
  const credentialsId = newIds.get(credentials?.Config ?? "");
  if (credentialsId === undefined) return { ...container, Configs };
  const CredentialSpec = { ...credentials, Config: credentialsId };
  return { ...container, Configs, Privileges: { ...privileges, CredentialSpec } };
}

/**
 * Makes a task template refer to the current versions of its secrets and configs.
 * Each reference leads to the secret or config that has its name now, if there is one.
 */
export function withCurrentFiles(view: StoreView, template: TaskSpec): TaskSpec {
  const { ContainerSpec: container } = template;
  if (container === undefined) return template;
  const ContainerSpec = [SECRET, CONFIG]
    .filter((kind) => kind.references(container).length > 0)
    .reduce(
      (mapped, kind) =>
        kind.mapReferences(mapped, ({ name }) => {
          const id = kind.byName(view, name)?.id;
          return id === undefined ? undefined : { id, name };
        }),
      container,
    );
  return { ...template, ContainerSpec };
}
