/** Returns one object to the target of the running rollback. */
import type { ObjectRestore } from "../../../../../shared/docker-api/release.js";
import {
  FailedPreconditionError,
  NotFoundError,
} from "../../../../../shared/errors/cluster-error.js";
import { newId, type ServiceId } from "../../../../../shared/model/ids.js";
import { withKeptRoutes } from "../../../../../shared/model/route-moves.js";
import type { Random } from "../../../../../shared/ports/random.js";
import type { Change } from "../../../../store/core/change.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import type { Transaction } from "../../../../store/store-access.js";
import { type Deployer, leaseOf } from "../../releases/deployments.js";
import { releasedSpecs } from "../../releases/release-records.js";
import { specsToRestore } from "./core/present-policies.js";
import { restoreFile, restoreService } from "./core/restore-changes.js";

export function restoreChanges(
  { atMs, view }: Transaction,
  deployer: Deployer,
  { ForceUpdate: forceUpdate, KeptRoutes = [], Kind, Name }: ObjectRestore,
  random: Random,
): readonly Change[] {
  const { Keeps: keeps, RollbackOf } = leaseOf(view, deployer).facts.release;
  const target = releasesOf(view, deployer.stack).find((release) => release.Number === RollbackOf);
  if (target === undefined) throw new FailedPreconditionError("this deployment is no rollback");
  const file = target.Files.find(
    (released) => released.Kind === Kind && released.Name === Name && released.IsCurrent,
  );
  if (file !== undefined) return restoreFile(view, target, file);
  const spec = specsToRestore(view, target, releasedSpecs, keeps).find(
    (restored) => Kind === "service" && restored.Name === Name,
  );
  if (spec === undefined) throw new NotFoundError(Kind, `${Name} of release ${target.Number}`);
  return restoreService(view, target, {
    spec: withKeptRoutes(spec, view.serviceByName(Name)?.frame, KeptRoutes),
    forceUpdate,
    newId: newId<ServiceId>(random),
    atMs,
    by: deployer.by.Agent,
  });
}
