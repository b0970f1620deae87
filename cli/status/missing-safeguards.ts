/** What a cluster still lacks for production. These are hints: none of them is a problem. */
import type { BackupList } from "../../shared/docker-api/backups.js";
import type { StackSummary } from "../../shared/docker-api/overview.js";
import type { RouteList } from "../../shared/docker-api/routes.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Swarm } from "../../shared/docker-api/swarm-spec.js";
import type { ClusterVolume } from "../../shared/docker-api/volume.js";
import type { ShownWebhook } from "../../shared/docker-api/webhook.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { refusesStandby } from "../../shared/model/standby/standby-policy.js";
import { standbyObstacle } from "../../shared/model/standby-obstacle.js";
import { someOf } from "../../shared/model/verdict.js";
import { localVolumes } from "../../shared/model/volumes/local-volumes.js";
import { volumeNameOf } from "../../shared/model/volumes/volume-key.js";
import type { MissingSafeguard } from "../features/feature.js";

/** A part is undefined if the manager has not answered for it. Its safeguard is then not judged. */
export interface ClusterSetUp {
  readonly stacks: readonly StackSummary[];
  readonly backups: BackupList;
  readonly volumes: readonly ClusterVolume[] | undefined;
  readonly services: readonly Service[] | undefined;
  readonly webhooks: readonly ShownWebhook[] | undefined;
  readonly routes: RouteList | undefined;
  readonly swarm: Swarm | undefined;
  readonly hostCount: number;
}

/** @param ofFeatures the hints of the features, with undefined for each that is set up */
export function missingSafeguards(
  setUp: ClusterSetUp,
  ofFeatures: readonly (MissingSafeguard | undefined)[],
): MissingSafeguard[] {
  // Services outside of stacks count as a stack, so this cluster runs nothing.
  if (setUp.stacks.length === 0) return [];
  const safeguards = [
    missingBackups(setUp),
    missingArchive(setUp),
    missingStandbys(setUp),
    missingNotifications(setUp),
    ...ofFeatures,
    missingAddress(setUp),
  ];
  return safeguards.filter((safeguard) => safeguard !== undefined);
}

function missingBackups({ backups, volumes }: ClusterSetUp): MissingSafeguard | undefined {
  const guide = docsCommand("backups");
  if (backups.Repository === undefined) {
    const content = volumes?.length === 0 ? "services and secrets" : "volumes and secrets";
    return { Kind: "backups", Message: `Backups of ${content}: see ${guide}` };
  }
  const unprotected = soleCopiesWithoutPolicy(volumes ?? [], backups);
  if (unprotected.length === 0) return undefined;
  return { Kind: "backups", Message: `A backup policy for ${someOf(unprotected)}: see ${guide}` };
}

/**
 * Volumes of which several replicas have their own are left out. Their service usually replicates
 * the data, and some, such as those of the database's etcd, must not be restored at all.
 */
function soleCopiesWithoutPolicy(copies: readonly ClusterVolume[], backups: BackupList): string[] {
  const policyKeys = backups.Volumes.filter(({ HasPolicy }) => HasPolicy).map(({ Name }) => Name);
  const protectedNames = new Set(policyKeys.map(volumeNameOf));
  return soleCopies(copies)
    .map(({ Name }) => Name)
    .filter((name) => !protectedNames.has(name));
}

function soleCopies(copies: readonly ClusterVolume[]): ClusterVolume[] {
  const copyCounts = new Map<string, number>();
  for (const { Name } of copies) copyCounts.set(Name, (copyCounts.get(Name) ?? 0) + 1);
  return copies.filter(({ Name, Tasks }) => Tasks.length > 0 && copyCounts.get(Name) === 1);
}

function missingStandbys(setUp: ClusterSetUp): MissingSafeguard | undefined {
  const { hostCount, services, volumes = [] } = setUp;
  if (services === undefined) return undefined;
  const excluded = new Set(services.flatMap(volumesWithoutStandby));
  const waiting = soleCopies(volumes)
    .filter(({ Bound = [] }) => Bound.some((slot) => /\.\d+$/.test(slot)))
    .filter(
      ({ Recovery, Replicated, Standby }) => (Recovery ?? Replicated ?? Standby) === undefined,
    )
    .filter(
      ({ Group = [], Name }) => ![Name, ...Group].some((key) => excluded.has(volumeNameOf(key))),
    )
    .map(({ Name }) => Name);
  if (hostCount < 2 || waiting.length === 0) return undefined;
  return {
    Kind: "standby",
    Message: `A standby of ${someOf(waiting)}: add \`x-standby: true\`, and see ${docsCommand("standbys")}`,
  };
}

/** The volumes of the service that have opted out of a standby, or cannot have one. */
function volumesWithoutStandby({ Spec: frame }: Service): string[] {
  const template = frame.TaskTemplate ?? {};
  return localVolumes(template).filter(
    (source) =>
      refusesStandby(frame.Labels, source) ||
      standbyObstacle({ frame, template }, source) !== undefined,
  );
}

function missingArchive({ backups }: ClusterSetUp): MissingSafeguard | undefined {
  const names = backups.Volumes.filter(({ Archive, CanArchive }) => CanArchive && !Archive).map(
    ({ Name }) => volumeNameOf(Name),
  );
  // An archive needs the repository, which has its own hint.
  if (backups.Repository === undefined || names.length === 0) return undefined;
  return {
    Kind: "archive",
    Message: `An archive of ${someOf(names)}: see ${docsCommand("point-in-time")}`,
  };
}

function missingNotifications({ webhooks }: ClusterSetUp): MissingSafeguard | undefined {
  if (webhooks === undefined) return undefined;
  if (webhooks.some(({ Events }) => Events.includes("problem.opened"))) return undefined;
  return {
    Kind: "notifications",
    Message: "Notifications of problems: run `skep webhook create NAME`",
  };
}

function missingAddress({ routes, swarm }: ClusterSetUp): MissingSafeguard | undefined {
  if (routes === undefined || swarm === undefined) return undefined;
  // With a single router, there is no other host to which the address could move.
  if (routes.Routes.length === 0 || routes.Routers.length < 2) return undefined;
  const { floatingAddresses, trustedProxies } = routerSettings(swarm.Spec);
  const hasAddressJob = (routes.AddressJobs ?? []).length > 0;
  // A trusted proxy is the only sign of a load balancer that the cluster has.
  if (floatingAddresses.length > 0 || hasAddressJob || trustedProxies.length > 0) return undefined;
  return {
    Kind: "address",
    Message: `An address that avoids lost hosts: see ${docsCommand("production the-address")}`,
  };
}
