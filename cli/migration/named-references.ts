/** Replaces ids in the spec of a service by the names of the objects. */
import type {
  ConfigFileReference,
  SecretReference,
} from "../../shared/docker-api/container-spec.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { NetworkAttachmentConfig } from "../../shared/docker-api/task-spec.js";
import { isJob } from "../../shared/model/service.js";
import { omitUndefined } from "../omit-undefined.js";

/** The names of objects, by id. */
export interface ObjectNames {
  readonly networks: ReadonlyMap<string, string>;
  readonly secrets: ReadonlyMap<string, string>;
  readonly configs: ReadonlyMap<string, string>;
}

/**
 * The result is the same in every cluster: sorted by name, without ids, and without the platforms
 * that a client found in the registry.
 */
export function withNamedReferences(spec: ServiceSpec, names: ObjectNames): ServiceSpec {
  const { TaskTemplate: task = {}, Networks: former, ...frame } = spec;
  const { ContainerSpec: container, Placement: { Platforms: _, ...placement } = {} } = task;
  const attachments = task.Networks ?? former;
  return omitUndefined({
    ...(isJob(spec) ? withoutUpdates(frame) : frame),
    TaskTemplate: omitUndefined({
      ...task,
      Placement: placement,
      Networks: attachments && namedNetworks(attachments, names),
      ContainerSpec:
        container &&
        omitUndefined({
          ...container,
          Secrets: container.Secrets && namedSecrets(container.Secrets, names),
          Configs: container.Configs && namedConfigs(container.Configs, names),
          Privileges: container.Privileges && {
            ...container.Privileges,
            ...namedCredentials(container.Privileges.CredentialSpec, names),
          },
        }),
    }),
  });
}

/**
 * Docker shows the update and rollback settings of a job, but refuses to create a job with them.
 */
function withoutUpdates({
  UpdateConfig: _update,
  RollbackConfig: _rollback,
  ...frame
}: ServiceSpec): ServiceSpec {
  return frame;
}

function namedNetworks(
  attachments: readonly NetworkAttachmentConfig[],
  { networks }: ObjectNames,
): NetworkAttachmentConfig[] {
  return attachments
    .map((network) => ({
      ...network,
      Target: networks.get(network.Target ?? "") ?? network.Target ?? "",
    }))
    .toSorted((a, b) => (a.Target < b.Target ? -1 : 1));
}

function namedSecrets(
  references: readonly SecretReference[],
  { secrets }: ObjectNames,
): SecretReference[] {
  return references.map(({ SecretID: id = "", SecretName: name = "", ...file }) => ({
    ...file,
    SecretName: secrets.get(id) ?? name,
  }));
}

function namedConfigs(
  references: readonly ConfigFileReference[],
  { configs }: ObjectNames,
): ConfigFileReference[] {
  return references.map(({ ConfigID: id = "", ConfigName: name = "", ...file }) => ({
    ...file,
    ConfigName: configs.get(id) ?? name,
  }));
}

type Privileges = NonNullable<NonNullable<ServiceSpec["TaskTemplate"]>["ContainerSpec"]>;
type Credentials = NonNullable<Privileges["Privileges"]>["CredentialSpec"];

function namedCredentials(
  credentials: Credentials,
  { configs }: ObjectNames,
): { CredentialSpec?: NonNullable<Credentials> } {
  const { Config: id } = credentials ?? {};
  if (credentials === undefined || id === undefined || id === "") return {};
  return { CredentialSpec: { ...credentials, Config: configs.get(id) ?? id } };
}

/** The ids of objects, by name. Networks need none, because the daemon finds them by name. */
export interface ObjectIds {
  readonly secrets: ReadonlyMap<string, string>;
  readonly configs: ReadonlyMap<string, string>;
}

/** Undoes `withNamedReferences` for another cluster. */
export function withIds(spec: ServiceSpec, { secrets, configs }: ObjectIds): ServiceSpec {
  const { TaskTemplate: task = {} } = spec;
  const { ContainerSpec: container = {} } = task;
  const credentials = container.Privileges?.CredentialSpec;
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: omitUndefined({
        ...container,
        Secrets: container.Secrets?.map((secret) => ({
          ...secret,
          SecretID: secrets.get(secret.SecretName ?? "") ?? "",
        })),
        Configs: container.Configs?.map((config) => ({
          ...config,
          ConfigID: configs.get(config.ConfigName ?? "") ?? "",
        })),
        Privileges:
          credentials?.Config === undefined
            ? container.Privileges
            : {
                ...container.Privileges,
                CredentialSpec: { Config: configs.get(credentials.Config) ?? "" },
              },
      }),
    },
  };
}
