/**
 * Keeps a deployment from starting a database on other data than its clients have written. The managers decide
 * that, because a client of 0.5.0 ignores `x-postgres`.
 */
import type { Mount } from "../../../../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../../shared/errors/cluster-error.js";
import { dataMounts } from "../../../../../../shared/model/default-order.js";
import { docsCommand } from "../../../../../../shared/model/docs-command.js";
import { type SpecChange, writtenSources } from "../../../../../../shared/model/hand-overs.js";
import {
  FORMER_LABEL,
  isRecipe,
  RECIPE_FORMAT,
  swapsRecipe,
} from "../../../../../../shared/model/recipe.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import type { VolumeFacts } from "../../../../../../shared/records/volume.js";
import { SERVING_AFTER_MS } from "../../../../../scheduling/volumes/core/model/volume-use.js";
import { checkReadableByManagers } from "../../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { listRecords } from "../../../../../store/records/core/read-records.js";

/** The official images up to release 17 declare a volume here, which hides a mount of a directory above it. */
const IMAGE_VOLUME = "/var/lib/postgresql/data";

/**
 * @returns the warnings
 * @throws FailedPreconditionError
 */
export function checkRecipes(view: StoreView, change: SpecChange): string[] {
  const warnings: string[] = [];
  for (const after of change.after) {
    const before = change.before.find(({ Name }) => Name === after.Name);
    if (before === undefined && isRecipe(after)) checkReturn(view, after, change.after);
    if (before === undefined || isRecipe(before) === isRecipe(after)) continue;
    const name = serviceName(after);
    if (isRecipe(after)) {
      if (swapsRecipe(before, after)) checkMove(view, before, after, change.after);
    } else if (swapsRecipe(before, after)) {
      throw new FailedPreconditionError(
        `${name} is a replicated PostgreSQL, and this deployment would replace it with a service that lacks its data. Deploy with the file that has x-postgres, and with a later Skep than 0.5.0, which ignores that key. To give up the replicated database, first run \`skep service rm ${name} ${name}-etcd\``,
      );
    } else {
      warnings.push(
        `${name} returns to a copy of the recipe, which may lack fixes, and its members are replaced one after the other. The project was converted since: deploy its latest files instead.`,
      );
    }
  }
  return warnings;
}

function checkMove(
  view: StoreView,
  before: ServiceSpec,
  after: ServiceSpec,
  wanted: readonly ServiceSpec[],
): void {
  const name = serviceName(after);
  const guide = docsCommand("postgres-details moving-a-dump-in");
  checkReadableByManagers(view, RECIPE_FORMAT);
  const data = dataSource(before);
  if (data === undefined || !servicesOfMove(name, wanted).map(dataSource).includes(data))
    throw new FailedPreconditionError(
      `${name} would start empty, because the files do not name both the image and the volume that have its data now. Keep both beside x-postgres, or move the data with a dump: see ${guide}`,
    );
  const [used] = volumesOf(view, [after]);
  if (used !== undefined) throw leftFromEarlierMove(used, name);
}

/** The service was removed, so only the records of the volumes tell whether the members or the former server ran last. */
function checkReturn(view: StoreView, after: ServiceSpec, wanted: readonly ServiceSpec[]): void {
  const name = serviceName(after);
  const members = volumesOf(view, [after]);
  const [first] = members;
  if (first === undefined) return;
  const formers = servicesOfMove(name, wanted);
  const directory = formers.map(mountOfPgData).find((mount) => mount?.Type === "bind");
  if (directory !== undefined)
    throw new FailedPreconditionError(
      `${first.name} exists, and Skep cannot tell whether it or the directory ${directory.Source ?? ""} has the newer data of ${name}. If the members have run last, remove \`image\` from the service, and add the packages of its extensions to x-postgres. Otherwise give their volumes new names: see ${docsCommand("postgres-details if-the-move-fails")}`,
    );
  const lastWriteMs = (volumes: readonly VolumeFacts[]): number =>
    Math.max(
      ...volumes
        .flatMap(({ writers = [] }) => writers)
        .filter(({ service }) => service === name)
        .map(({ leftAtMs = Infinity }) => leftAtMs),
    );
  const createdAtMs = members.flatMap(({ copies }) => copies.map(({ origin }) => origin.atMs));
  const membersMs = Math.max(lastWriteMs(members), Math.min(...createdAtMs));
  const formerMs = lastWriteMs(volumesOf(view, formers));
  // The record of the former volume may be a moment later than the creation of the members.
  if (formerMs > membersMs + SERVING_AFTER_MS) throw leftFromEarlierMove(first, name);
}

function servicesOfMove(name: string, wanted: readonly ServiceSpec[]): ServiceSpec[] {
  return wanted.filter(({ Labels }) => Labels?.[FORMER_LABEL] === name);
}

/** The existing volumes that these services would write to. */
function volumesOf(view: StoreView, specs: readonly ServiceSpec[]): VolumeFacts[] {
  const names = specs.flatMap(({ TaskTemplate }) => writtenSources(TaskTemplate));
  return listRecords(view, "volume")
    .map(({ facts }) => facts)
    .filter(({ copies, name }) => names.includes(name) && copies.length > 0);
}

function leftFromEarlierMove(volume: VolumeFacts, service: string): FailedPreconditionError {
  return new FailedPreconditionError(
    `${volume.name} is left from an earlier move, and lacks what ${service} has written since. Give the volumes of the members new names: see ${docsCommand("postgres-details if-the-move-fails")}`,
  );
}

/** The volume or the directory that has the data of the official image, with the place of the data in it. */
function dataSource(spec: ServiceSpec): string | undefined {
  const mount = mountOfPgData(spec);
  if (mount === undefined) return undefined;
  const below = dataFolder(spec).slice(mount.Target?.length);
  return [mount.Source, mount.VolumeOptions?.Subpath, below].join(":");
}

function mountOfPgData(spec: ServiceSpec): Mount | undefined {
  const folder = dataFolder(spec);
  const [mount] = dataMounts(spec.TaskTemplate)
    .filter(({ Target = "" }) => isWithin(folder, Target))
    .filter(({ Target = "" }) => !isWithin(folder, IMAGE_VOLUME) || isWithin(Target, IMAGE_VOLUME))
    .toSorted((a, b) => (b.Target ?? "").length - (a.Target ?? "").length);
  return mount;
}

function dataFolder({ TaskTemplate: task }: ServiceSpec): string {
  const variable = task?.ContainerSpec?.Env?.find((entry) => entry.startsWith("PGDATA="));
  return variable?.slice("PGDATA=".length) ?? IMAGE_VOLUME;
}

function isWithin(path: string, folder: string): boolean {
  return `${path}/`.startsWith(folder.endsWith("/") ? folder : `${folder}/`);
}
