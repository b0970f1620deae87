/** `/skep/v1/stacks/{name}/…`: the releases of a stack, and its one running deployment. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import type { RouteMove, RouteSwitch } from "./routes.js";
import { choice, Flag, reply, struct, Text, TextList, Timestamp, Uint64 } from "./schema.js";
import type { Difference, VolumeMove } from "./stack-plan.js";

export const ReleaseDependency = Type.Object({
  Name: Text,
  Condition: choice("service_started", "service_healthy", "service_completed_successfully"),
  Restarts: Flag,
});
export type ReleaseDependency = Static<typeof ReleaseDependency>;

/** What only the client knows. Managers cannot check it, so it never becomes a part of a spec. */
const ReleaseSource = reply(
  {
    /** `compose` for `skep deploy`, and `stack` for `skep stack deploy`. */
    Dialect: choice("compose", "stack"),
    /** The Compose files, relative to the folder of the first. */
    Files: TextList,
    Profiles: TextList,
    /**
     * The services are listed in start order, with their full names. `Replicas` is absent unless
     * the file sets it.
     */
    Services: Type.Array(
      reply(
        { Name: Text, DependsOn: Type.Array(ReleaseDependency) },
        /** `Pauses`: the file says `failure_action: pause`. */
        { Replicas: Uint64, Pauses: Flag },
      ),
    ),
  },
  { Commit: Text },
);
export type ReleaseSource = Static<typeof ReleaseSource>;

const ReleasedService = reply(
  /** `Digest` is the same for specs that differ at most in their replicas, restarts and commit. */
  { Name: Text, Revision: Uint64, Image: Text, Digest: Text },
  /** `RunsOnce`: a job without a schedule, or another migration. */
  { RunsOnce: Flag, HasRegistryAuth: Flag, HasCanaries: Flag },
);
export type ReleasedService = Static<typeof ReleasedService>;

/** A version of one of the stack's own secrets and configs. */
const ReleasedFile = reply(
  /** `IsCurrent`: the name stood for this version. */
  { Kind: choice("secret", "config"), Name: Text, ID: Text, IsCurrent: Flag },
  /** The path of a shipped file in the project. */
  { Path: Text },
);
export type ReleasedFile = Static<typeof ReleasedFile>;

export const Release = reply(
  {
    Stack: Text,
    Number: Uint64,
    /**
     * `detached`: the client did not wait. `canaries`: an update held at its canaries. `found`: the
     * stack as a deployment found it, after changes by other commands.
     */
    Outcome: choice(
      "running",
      "succeeded",
      "failed",
      "interrupted",
      "detached",
      "canaries",
      "found",
    ),
    StartedAt: Timestamp,
    /** The stack at the end, as the managers had it. Both are empty while the deployment runs. */
    Services: Type.Array(ReleasedService),
    Files: Type.Array(ReleasedFile),
  },
  {
    /** The authenticated client. Only `Agent`, its `User-Agent`, is its own claim. */
    By: Type.Object({ User: Text, Role: Text, Address: Text, Agent: Text }),
    EndedAt: Timestamp,
    /** Why it failed or was interrupted. */
    Message: Text,
    /**
     * A rollback has the source of the release that it returns to. A release with the outcome
     * `found` has the source of the release before it, without the commit.
     */
    Source: ReleaseSource,
    RollbackOf: Uint64,
    /** The number of the failed release, if this rollback began by itself. */
    UndoOf: Uint64,
    /** The number of the undone release to which this rollback has returned by itself, because the cause was elsewhere. */
    RetryOf: Uint64,
    /** The services that such a rollback has left as they were. */
    Keeps: TextList,
    /** The migrations that were deployed after the target of this rollback. Their changes to the data stay. */
    Migrations: TextList,
    /** Whether this rollback has restored the snapshot before a release, or why it has not. */
    Data: Text,
    /** This rollback has restored the whole snapshot, which is then used up. */
    HasRestoredData: Flag,
    /** This rollback has left the data as it is, and offers the snapshot to a rollback with `RestoreData`. */
    OffersSnapshot: Flag,
    /** Why its watch has ended without a verdict, although it was still the newest release. */
    NoVerdict: Text,
    /** How the failed tasks ended and what they printed last, with the values of their variables masked. */
    LastLines: TextList,
    /** No client saw it succeed, but its services ran when the next deployment began, and it is no remainder of a failure. */
    WasRunning: Flag,
    /** The release's services and files are not stored, so no rollback can return to it. */
    IsTooLarge: Flag,
  },
);
export type Release = Static<typeof Release>;

/** A release as the API answers it. `Outcome` is that of its deployment, until the watch has found a failure. */
export interface ShownRelease extends Release {
  /** The watch that has no verdict yet. `RemainingMs` is absent until the canaries are promoted. */
  readonly Watch?: { readonly ID: string; readonly RemainingMs?: number };
}

export const RollbackRequest = struct({
  /** The number of the release to return to. If it is absent, the manager chooses one. */
  To: Uint64,
  /** Services may return to volumes that lack later writes. */
  AllowOutdatedVolumes: Flag,
  /** The volumes return to the snapshot that was taken when the stack left that release. Their present content is kept. */
  RestoreData: Flag,
});
export type RollbackRequest = Static<typeof RollbackRequest>;

/** A request has either `Source` or `Rollback`. */
export const DeploymentBegin = struct({
  Source: ReleaseSource,
  Rollback: RollbackRequest,
  /** The client changes nothing itself, and calls `start`. If it is lost before that, no release is stored. */
  OnlyPrepares: Flag,
});
export type DeploymentBegin = Static<typeof DeploymentBegin>;

export interface DeploymentLease {
  /** If the lease is not granted, `Release` is the running deployment of another client. */
  readonly IsGranted: boolean;
  readonly Release: Release;
}

export const DeploymentEnd = reply(
  /** `refused`: it ended before its first change, and is not stored. */
  { Outcome: choice("succeeded", "failed", "interrupted", "detached", "refused") },
  {
    Message: Text,
    /**
     * After a failure, the lease passes to a rollback with this id, if there is a release to return
     * to whose volumes are not outdated.
     */
    RollbackID: Text,
    /** The client has failed before it asked for the lease, such as in a build. */
    NeverBegan: Flag,
  },
);
export type DeploymentEnd = Static<typeof DeploymentEnd>;

export interface DeploymentResult {
  /** If no new release was stored, `Release` is the newest earlier one. */
  readonly IsStored: boolean;
  readonly Release?: ShownRelease;
  /** The release that undoes a deployment that has failed or was interrupted. */
  readonly RollbackTo?: number;
  /** A sentence for each volume of that release that lacks later writes. Absent if there is none. */
  readonly OutdatedVolumes?: readonly string[];
}

/** Returns one object to the target of the running rollback. */
export const ObjectRestore = reply(
  { Kind: choice("service", "secret", "config"), Name: Text },
  {
    /** This counter is raised to restart a service together with one that it depends on. */
    ForceUpdate: Uint64,
    /** The addresses of routes that the service keeps, although the release does not give it them. */
    KeptRoutes: TextList,
  },
);
export type ObjectRestore = Static<typeof ObjectRestore>;

export interface RollbackStep {
  readonly Name: string;
  /** `replace`: it has another mode, so it is removed first. */
  readonly Do: "create" | "replace" | "update" | "keep";
  /** Why no task serves for a while. */
  readonly Interruption?: string;
  readonly Differences: Difference[];
  /** A step depends only on steps that come before it. */
  readonly DependsOn: readonly ReleaseDependency[];
  readonly ForceUpdate?: number;
}

export interface RollbackPlan {
  readonly Target: Release;
  readonly Files: readonly ReleasedFile[];
  readonly Services: readonly RollbackStep[];
  /** The services that the target does not have, or has only as migrations. */
  readonly Remove: readonly { readonly ID: string; readonly Name: string }[];
  /**
   * The services in `Remove` are removed first if they have a port, data or resources that another
   * service needs. Otherwise they are removed last.
   */
  readonly RemovesFirst: boolean;
  /** With `RemovesFirst`, these routes do not wait until their new services are ready. */
  readonly RouteMoves: readonly RouteMove[];
  /** The volumes and folders that a service begins to write to. Removed tasks must have left them. */
  readonly GainedSources: readonly string[];
  /** The services that run once. They stay as they are. */
  readonly Jobs: readonly string[];
  /** The migrations that were deployed after the target. Managers of 0.5.0 and earlier leave it out. */
  readonly Migrations?: readonly string[];
  /** The restored secrets of databases, each with the services outside the stack that get it too. */
  readonly Passwords?: readonly { readonly Name: string; readonly Others: string[] }[];
  readonly VolumeMoves?: readonly VolumeMove[];
  readonly Snapshot?: OfferedSnapshot;
  readonly Warnings: readonly string[];
}

/** The data as it was when the stack left the target of a rollback. */
export interface OfferedSnapshot {
  /** The number of the release that it precedes. */
  readonly Release: number;
  readonly TakenAt: string;
  /** The keys of its volumes. */
  readonly Volumes: readonly string[];
  /** The request has asked for it. */
  readonly IsRestored: boolean;
}

export interface ReleaseRoutes {
  /** Oldest first. */
  "GET /skep/v1/stacks/:id/releases": { response: readonly ShownRelease[] };
  "DELETE /skep/v1/stacks/:id/releases": { response: undefined };
  "POST /skep/v1/stacks/:id/rollback/plan": { body: RollbackRequest; response: RollbackPlan };
  /** The client chooses the id of its deployment, and may repeat each of these. */
  "POST /skep/v1/stacks/:id/deployments/:deployment/begin": {
    body: DeploymentBegin;
    response: DeploymentLease;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/renew": { response: undefined };
  "POST /skep/v1/stacks/:id/deployments/:deployment/routes": {
    body: RouteSwitch;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/restore": {
    body: ObjectRestore;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/end": {
    body: DeploymentEnd;
    response: DeploymentResult;
  };
}
