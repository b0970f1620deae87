/** What a client posts for a deployment that the leader carries out. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { NetworkCreateRequest } from "./network.js";
import type { Operation } from "./operation.js";
import { ReleaseDependency, RollbackRequest } from "./release.js";
import type { RouteMove } from "./routes.js";
import { Base64, choice, Flag, reply, struct, Text, TextList } from "./schema.js";
import { ServiceSpec } from "./service-spec.js";
import { type FileStep, PlannedFile, type StackPlan, type VolumeMove } from "./stack-plan.js";

const WantedDependency = Type.Object({ ...ReleaseDependency.properties, IsRequired: Flag });

const WantedService = reply(
  {
    /**
     * The spec refers to networks, secrets and configs by name. If it has no number of replicas,
     * the service keeps its size.
     */
    Spec: ServiceSpec,
    /** A service can depend only on services that come before it in the list. */
    DependsOn: Type.Array(WantedDependency),
  },
  {
    /** The service has failed if it exits with 0 again and again, and counts as started once it is reachable. */
    IsLongRunning: Flag,
    /** The file has no restart policy. If the service ends with 0 during its deployment, it has run once. */
    MayRunOnce: Flag,
    /** The value of the header `X-Registry-Auth`. Without it, the service keeps its credential. */
    RegistryAuth: Text,
  },
);
export type WantedService = Static<typeof WantedService>;

/** A directory of a host, and the new volume that gets a copy of it. `Directory` is the value of the volume's label. */
const ImportedDirectory = Type.Object({ Path: Text, Directory: Text, Volume: Text });
export type ImportedDirectory = Static<typeof ImportedDirectory>;

/** The stack as its files describe it. */
export const WantedRelease = reply(
  { Services: Type.Array(WantedService) },
  {
    /** The networks that do not exist yet. */
    Networks: Type.Array(NetworkCreateRequest),
    /** The data of new and changed files is uploaded before the start. */
    Secrets: Type.Array(PlannedFile),
    Configs: Type.Array(PlannedFile),
    /** The names of the secrets with `x-generate`. One that exists keeps its value, and loses the stack's label. */
    GeneratedSecrets: TextList,
    /** The first directory contains the others. Their services are stopped for the copy. */
    Imports: Type.Array(ImportedDirectory),
    /** The stack's other services are removed. */
    Prune: Flag,
    /** The deployment ends when all specs are stored, and waits for no task. */
    Detach: Flag,
  },
);
export type WantedRelease = Static<typeof WantedRelease>;

export interface PlannedImport {
  readonly Directories: readonly ImportedDirectory[];
  /** The node that has the directories. */
  readonly NodeID: string;
  readonly Hostname: string;
  /** The names of the services that mount them. */
  readonly Services: readonly string[];
}

/** `Services` has the order of the deployment. */
export interface DeploymentPlan extends StackPlan {
  readonly Remove: readonly { readonly ID: string; readonly Name: string }[];
  readonly RouteMoves: readonly RouteMove[];
  /** Why the former services cannot serve the moved routes until the new ones are ready. */
  readonly MoveInterruption?: string | undefined;
  /** The volumes and folders that a service begins to write to. Removed tasks must have left them. */
  readonly GainedSources: readonly string[];
  readonly VolumeMoves?: readonly VolumeMove[];
  readonly Import?: PlannedImport;
  /** The keys of the volumes of which a snapshot precedes the new tasks. */
  readonly SnapshotVolumes?: readonly string[];
}

export const FileUpload = Type.Object({
  Kind: choice("secret", "config"),
  Name: Text,
  Data: Base64,
});
export type FileUpload = Static<typeof FileUpload>;

export type FileName = Pick<FileUpload, "Kind" | "Name">;

/** The files whose data a deployment needs. */
export function changedFiles({ Configs, Secrets }: StackPlan): FileName[] {
  const changed = (kind: FileName["Kind"], steps: readonly FileStep[]): FileName[] =>
    steps
      .filter(({ Do }) => Do === "create" || Do === "rotate")
      .map(({ Name }) => ({ Kind: kind, Name }));
  return [...changed("secret", Secrets), ...changed("config", Configs)];
}

/** With `default`, a release is not undone if the failed service has `failure_action: pause`, or was not changed by it. */
export const UndoPolicy = choice("always", "default", "never");
export type UndoPolicy = Static<typeof UndoPolicy>;

/**
 * A request has either `Wanted` or `Rollback`. `Wanted` needs the lease that `begin` has granted.
 * `Rollback` takes the lease if the client does not hold it yet.
 */
export const DeploymentStart = struct({
  Wanted: WantedRelease,
  Rollback: RollbackRequest,
  /** The deployment fails after this time without progress. */
  TimeoutMs: Type.Number({ exclusiveMinimum: 0 }),
  Undo: UndoPolicy,
});
export type DeploymentStart = Static<typeof DeploymentStart>;

export interface DeploymentRoutes {
  "POST /skep/v1/stacks/:id/deployments/plan": { body: WantedRelease; response: DeploymentPlan };
  "POST /skep/v1/stacks/:id/deployments/:deployment/files": {
    body: FileUpload;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/start": {
    body: DeploymentStart;
    response: Operation;
  };
}
