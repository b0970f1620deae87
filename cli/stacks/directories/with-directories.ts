/** Gives each bind mount of a project its place in the cluster: a volume, shipped files, or a directory of a host. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { VolumeStatus } from "../../../shared/docker-api/volume.js";
import { SEEDED_LABEL } from "../../../shared/model/volumes/directory-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { unless } from "../../optional-answer.js";
import { Problems } from "../core/problems.js";
import type { Project } from "../project.js";
import { ofStack } from "../stack-objects.js";
import { bindMountsOf } from "./bind-mounts.js";
import { chooseContent, type DirectoryVolume } from "./choose-content.js";
import { chooseVolumes } from "./choose-volumes.js";
import { asImported, checkConvertible } from "./converted-paths.js";
import { refuseFrozenSources, warnOfUnsentData } from "./describe-volumes.js";
import { chooseHostPaths, pathsToFind, withoutConverted } from "./host-paths.js";
import { withReplacedMounts } from "./replace-mounts.js";
import { withShippedFiles } from "./shipped-files.js";
import { VolumeNames } from "./volume-names.js";

export interface ProjectWithVolumes {
  readonly project: Project;
  /** The volumes that take the place of the directories and files that tasks write to. */
  readonly directories: readonly DirectoryVolume[];
}

interface VolumesInput {
  readonly project: Project;
  /** The services of the stack. */
  readonly deployed: readonly ServiceSpec[];
  readonly converted: string | undefined;
}

/**
 * Prints the warnings.
 * @param converted a directory of a host that becomes a volume now
 * @throws ComposeFileError, UsageError
 */
export async function withDirectories(
  context: CommandContext,
  project: Project,
  converted?: string,
): Promise<ProjectWithVolumes> {
  const plain = { project, directories: [] };
  if (project.readAs !== "compose") return plain;
  const problems = new Problems();
  const mounts = bindMountsOf(project, []);
  const services =
    mounts.length === 0 ? [] : await context.client.request("GET /services", ofStack(project.name));
  const deployed = services.map(({ Spec }) => Spec);
  const mayHaveVolumes =
    converted !== undefined ||
    mounts.some(({ isWritable, volume }) => isWritable || volume.isRelative !== true);
  const stored = mayHaveVolumes
    ? await withVolumes(context, { project, deployed, converted }, problems)
    : plain;
  const model = withShippedFiles(stored.project, deployed, problems);
  problems.throwErrors();
  for (const warning of problems.warnings) printLine(context.stderr, warning);
  return { ...stored, project: { ...project, model } };
}

async function withVolumes(
  context: CommandContext,
  { converted, deployed, project }: VolumesInput,
  problems: Problems,
): Promise<ProjectWithVolumes> {
  const { client } = context;
  const statuses =
    (await unless("unknown-route", client.request("GET /skep/v1/volume-status"))) ?? [];
  const mounts = bindMountsOf(project, deployed);
  const names = new VolumeNames(project, mounts, { deployed, volumes: statuses });
  if (converted !== undefined) checkConvertible(mounts, converted, project.name);
  const staying = mounts.filter(
    ({ source }) => converted === undefined || !containsPath(converted, source),
  );
  const Paths = pathsToFind(staying, names);
  const found = await unless(
    "unknown-route",
    client.request("POST /skep/v1/host-paths", { body: { Paths } }),
  );
  // Under a manager of an earlier release, each absolute path is a directory of a host.
  const canSeed = found !== undefined;
  if (!canSeed && converted !== undefined)
    throw new UsageError(
      "the conversion of a directory needs a newer release of Skep on the managers",
    );
  const hostPaths = canSeed
    ? chooseHostPaths(staying, withoutConverted(found, staying, names, problems), problems)
    : {
        sources: new Set(mounts.map(({ source }) => source)),
        firstHosts: new Map<string, string>(),
      };
  const { subpaths, volumes: all } = chooseVolumes(
    mounts.filter(
      ({ source, volume }) => volume.isRelative === true || !hostPaths.sources.has(source),
    ),
    { project, names, canSeed, problems },
  );
  problems.throwErrors();
  const input = { caller: context, all, project };
  const chosen = await Promise.all(all.map((volume) => chooseContent(volume, input)));
  const volumes =
    converted === undefined ? chosen : chosen.map((volume) => asImported(volume, converted));
  for (const volume of volumes) {
    refuseFrozenSources(volume, problems);
    warnOfUnsentData(volume, seededAtMs(statuses, volume.name), problems);
  }
  const model = withReplacedMounts(project.model, { mounts, volumes, subpaths, hostPaths, names });
  const mounted = [...(model.services?.values() ?? [])].flatMap((service) => service.volumes ?? []);
  const directories = volumes.filter(({ key }) => mounted.some(({ source }) => source === key));
  return { project: { ...project, model }, directories };
}

/** The time of the volume's oldest copy. It is undefined if the volume has begun without the project's files. */
function seededAtMs(statuses: readonly VolumeStatus[], name: string): number | undefined {
  const seeded = statuses.filter(({ Labels, Name }) => Name === name && SEEDED_LABEL in Labels);
  const times = seeded
    .flatMap(({ Copies }) => Copies)
    .map(({ Origin }) => Origin?.At)
    .filter((time) => time !== undefined);
  return seeded.length === 0 ? undefined : Math.min(...times.map((time) => Date.parse(time)));
}
