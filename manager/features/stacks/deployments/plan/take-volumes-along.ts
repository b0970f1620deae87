/** Decides which volumes a deployment or a rollback takes along, from the specs that its services will have. */
import type { VolumeMove } from "../../../../../shared/docker-api/stack-plan.js";
import {
  ClusterError,
  FailedPreconditionError,
} from "../../../../../shared/errors/cluster-error.js";
import type { Service } from "../../../../../shared/model/service.js";
import { STANDBY_FORMAT } from "../../../../../shared/model/standby/replication.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import { type ApiClient, requireRole } from "../../../../api/access/core/api-client.js";
import { applyChange } from "../../../../store/core/apply/change.js";
import type { Change } from "../../../../store/core/change.js";
import { Draft } from "../../../../store/core/draft.js";
import type { Head } from "../../../../store/core/head.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import { excludedVolume, planVolumeMove } from "./core/volume-moves.js";

export interface ChangedService {
  readonly name: string;
  /** @throws ClusterError */
  plan(): readonly Change[];
}

export interface TakenVolumes {
  readonly moves: readonly VolumeMove[];
  /** Why a service's volumes cannot follow it, by its name. */
  readonly refusals: ReadonlyMap<string, ClusterError>;
}

/** Services may share a volume, so all their changes are tried together. The head is as before afterwards. */
export function takeVolumesAlong(
  head: Head,
  services: readonly ChangedService[],
  { atMs, client }: { readonly atMs: number; readonly client: ApiClient },
): TakenVolumes {
  const moves: VolumeMove[] = [];
  const refusals = new Map<string, ClusterError>();
  // A leader of an earlier release would not wait for the specs.
  if (!isReadableByManagers(head, STANDBY_FORMAT)) return { moves, refusals };
  const mounting = services.filter(({ name }) => hasVolumes(head, head.serviceByName(name)));
  const revisions = new Map(mounting.map(({ name }) => [name, head.serviceByName(name)?.revision]));
  head.proposed();
  const draft = new Draft(head, { atMs, sequence: head.sequence + 1 });
  try {
    // The dry run itself reports a change that is refused.
    for (const service of mounting)
      refusalOf(() => service.plan().forEach((change) => applyChange(draft, change)));
    for (const { name } of mounting) {
      const service = head.serviceByName(name);
      if (service === undefined || moves.some(({ Services }) => Services.includes(name))) continue;
      const excluded = excludedVolume(head, service);
      if (excluded === undefined) continue;
      const what = `taking the volume ${excluded.volume.key} along`;
      const refusal = refusalOf(() => {
        requireRole(client, "admin", what);
        moves.push(naming(what, () => planVolumeMove(head, excluded)));
      });
      // A service that waits for its volume already must not prevent the deployment of others.
      if (refusal !== undefined && service.revision !== revisions.get(name))
        refusals.set(name, refusal);
    }
  } finally {
    draft.rollback();
  }
  return { moves, refusals };
}

function hasVolumes(view: StoreView, service: Service | undefined): boolean {
  const template = service && view.revision(service.id, service.revision)?.template;
  return template !== undefined && localVolumes(template).length > 0;
}

function naming(what: string, plan: () => VolumeMove): VolumeMove {
  try {
    return plan();
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw cause;
    throw new FailedPreconditionError(`${what} would fail: ${cause.message}`, { cause });
  }
}

function refusalOf(act: () => void): ClusterError | undefined {
  try {
    act();
    return undefined;
  } catch (error) {
    if (error instanceof ClusterError) return error;
    throw error;
  }
}
