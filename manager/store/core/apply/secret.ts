/** Changes of secrets and configs, which follow the same rules. The messages are SwarmKit's. */
import type { ContainerSpec } from "../../../../shared/docker-api/container-spec.js";
import {
  AlreadyExistsError,
  InvalidArgumentError,
  NameConflictError,
  NotFoundError,
} from "../../../../shared/errors/cluster-error.js";
import { wantedRevisions } from "../../../../shared/model/canary.js";
import type { Config, Secret } from "../../../../shared/model/secret.js";
import { serviceName } from "../../../../shared/model/service.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { Draft } from "../draft.js";
import type { State } from "../state.js";
import { expectVersion } from "./preconditions.js";

interface FileAccess<T extends Secret | Config> {
  readonly kind: "secret" | "config";
  readonly byId: (state: State, id: T["id"]) => T | undefined;
  readonly byName: (state: State, name: string) => T | undefined;
  readonly set: (draft: Draft, before: T | undefined, after: T | undefined) => void;
  readonly references: (container: ContainerSpec) => readonly (string | undefined)[];
}

export const SECRETS: FileAccess<Secret> = {
  kind: "secret",
  byId: (state, id) => state.secret(id),
  byName: (state, name) => state.secretByName(name),
  set: (draft, before, after) => {
    const id = (after ?? before)?.id;
    if (id !== undefined) draft.setSecret(id, before, after);
  },
  references: ({ Secrets: secrets = [] }) => secrets.map(({ SecretID: id }) => id),
};

export const CONFIGS: FileAccess<Config> = {
  kind: "config",
  byId: (state, id) => state.config(id),
  byName: (state, name) => state.configByName(name),
  set: (draft, before, after) => {
    const id = (after ?? before)?.id;
    if (id !== undefined) draft.setConfig(id, before, after);
  },
  references: ({ Configs: configs = [] }) => configs.map(({ ConfigID: id }) => id),
};

export function createFile<T extends Secret | Config>(
  draft: Draft,
  { kind, byId, byName, set }: FileAccess<T>,
  file: T,
): void {
  const { state, sequence, atMs } = draft;
  if (byId(state, file.id) !== undefined) throw new AlreadyExistsError(kind, file.id);
  const name = file.spec.Name ?? "";
  if (byName(state, name) !== undefined) throw new NameConflictError(kind, name);
  set(draft, undefined, { ...file, version: sequence, createdAtMs: atMs, updatedAtMs: atMs });
}

export function updateFile<T extends Secret | Config>(
  draft: Draft,
  { kind, byId, byName, set }: FileAccess<T>,
  id: T["id"],
  change: { readonly expectedVersion?: number; readonly spec: T["spec"] },
): void {
  const before = byId(draft.state, id);
  if (before === undefined) throw new NotFoundError(kind, id);
  expectVersion(kind, before, change.expectedVersion);
  const { spec } = change;
  const name = spec.Name ?? "";
  const sameName = byName(draft.state, name);
  if (sameName !== undefined && sameName.id !== id) throw new NameConflictError(kind, name);
  set(draft, before, { ...before, version: draft.sequence, updatedAtMs: draft.atMs, spec });
}

export function removeFile<T extends Secret | Config>(
  draft: Draft,
  access: FileAccess<T>,
  id: T["id"],
): void {
  const { kind, byId, set } = access;
  const file = byId(draft.state, id);
  if (file === undefined) throw new NotFoundError(kind, id);
  const users = namesOfUsers(draft.state, access, id);
  if (users.length > 0)
    throw new InvalidArgumentError(
      `${kind} '${file.spec.Name ?? ""}' is in use by the following ${users.length === 1 ? "service" : "services"}: ${users.join(", ")}`,
    );
  set(draft, file, undefined);
}

function namesOfUsers<T extends Secret | Config>(
  state: State,
  { references }: FileAccess<T>,
  id: string,
): readonly string[] {
  const users = state.services().filter((service) => {
    // A task of an earlier revision is replaced by one of the same revision if it fails.
    const running = state.tasksOfService(service.id).filter(({ desired }) => shouldRun(desired));
    const revisions = new Set([
      ...wantedRevisions(service),
      ...running.map(({ revision }) => revision),
    ]);
    return [...revisions].some((number) => {
      const template = state.revision(service.id, number)?.template;
      return references(template?.ContainerSpec ?? {}).includes(id);
    });
  });
  return users.map(({ frame }) => serviceName(frame));
}
