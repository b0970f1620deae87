/** Gives new volumes the content of the project's directories, on the node where their tasks will run. */
import { createHash } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { posix } from "node:path";
import { Readable } from "node:stream";

import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { settingLines, SETTINGS_LIST } from "../../../shared/model/volumes/directory-volumes.js";
import { VOLUME_FILE } from "../../../shared/model/volumes/file-volumes.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import {
  BLOCK_BYTES,
  encodeHeader,
  padding,
  type TarEntry,
} from "../../../shared/tar/tar-header.js";
import { VOLUME_ARCHIVE_TYPE, VOLUME_FOLDER } from "../../../shared/tar/volume-archive.js";
import { packFiles } from "../../archive/pack-files.js";
import { type CommandContext, printLine } from "../../context.js";
import { BadValueError } from "../../errors.js";
import { askProgram } from "../../images/programs.js";
import { shownPath } from "../project-files.js";
import type { DirectoryVolume } from "./choose-content.js";
import type { ProjectWithVolumes } from "./with-directories.js";

export interface PlannedService {
  readonly spec: ServiceSpec;
  readonly plan?: ServicePlan;
}

/**
 * Leaves out the volumes that none of these services mounts.
 * @param later the services that do not start now, and must be able to run on the same node later
 * @throws FailedPreconditionError, BadValueError
 */
export async function seedVolumes(
  context: CommandContext,
  { directories, project: { name: stack } }: ProjectWithVolumes,
  services: readonly PlannedService[],
  later: readonly PlannedService[] = [],
): Promise<void> {
  // An inner volume comes first. Once the outer one exists, it is taken to have the inner files.
  const volumes = directories
    .filter(({ isSeeded, name }) => isSeeded && usersOf(name, services).length > 0)
    .toReversed();
  for (const volume of volumes) await checkStopped(context, volume);
  for (const volume of volumes) {
    const node = await nodeOf(context, volume.name, [...services, ...later]);
    if (volume.dataChangedAtMs !== undefined)
      printLine(context.stdout, `Sending ${shownPath(volume.source)} to volume ${volume.name}`);
    await context.client.request("POST /skep/v1/stacks/:id/volumes/:volume", {
      id: stack,
      volume: volume.name,
      query: { node, directory: volume.path },
      upload: {
        type: VOLUME_ARCHIVE_TYPE,
        content: Readable.from(archiveOf(volume), { objectMode: false }),
      },
    });
  }
}

function usersOf(volume: string, services: readonly PlannedService[]): PlannedService[] {
  return services.filter(({ spec }) => localVolumes(spec.TaskTemplate ?? {}).includes(volume));
}

/** The services that share a volume run on one node. @throws FailedPreconditionError */
async function nodeOf(
  { client }: CommandContext,
  volume: string,
  services: readonly PlannedService[],
): Promise<string> {
  const group = new Set(usersOf(volume, services));
  for (const { spec } of group)
    for (const name of localVolumes(spec.TaskTemplate ?? {}))
      for (const user of usersOf(name, services)) group.add(user);
  const planned = [...group].map(({ plan }) => plan && plannedNode(plan)).find(Boolean);
  if (planned !== undefined) return planned;
  // No task starts now, as with a schedule. So the cluster says where one could.
  const body = {
    TaskTemplate: commonTemplate([...group].map(({ spec }) => spec.TaskTemplate ?? {})),
  };
  const plan = await client.request("POST /skep/v1/services/plan", { body });
  const nodeId = plannedNode(plan);
  if (nodeId !== undefined) return nodeId;
  const reasons = plan.Waiting.map(({ Reason }) => Reason).join("; ");
  throw new FailedPreconditionError(`volume ${volume} has no node for its files: ${reasons}`);
}

/** The template of a task that can run only where all of these can: it has their constraints and their volumes. */
function commonTemplate([first = {}, ...others]: readonly TaskSpec[]): TaskSpec {
  const { ContainerSpec: { Image = "", Mounts = [] } = {}, Placement = {} } = first;
  const Constraints = [first, ...others].flatMap((task) => task.Placement?.Constraints ?? []);
  const volumes = [...new Set(others.flatMap((task) => localVolumes(task)))]
    .filter((name) => !localVolumes(first).includes(name))
    .map((Source, index) => ({ Type: "volume", Source, Target: `/.volume-${index}` }) as const);
  return {
    ContainerSpec: { Image, Mounts: [...Mounts, ...volumes] },
    Placement: { ...Placement, Constraints },
  };
}

function plannedNode({ Steps }: ServicePlan): string | undefined {
  const acts = Steps.flatMap(({ Acts }) => Acts);
  return acts.find(({ ToNodeID }) => ToNodeID !== undefined)?.ToNodeID;
}

/** The files of a running database are no sound copy. @throws FailedPreconditionError */
async function checkStopped(context: CommandContext, volume: DirectoryVolume): Promise<void> {
  if (volume.dataChangedAtMs === undefined) return;
  const filter = `--filter=volume=${volume.source}`;
  const names = await askProgram(context, ["docker", "ps", filter, "--format={{.Names}}"]);
  if (names === undefined || names === "") return;
  throw new FailedPreconditionError(
    `${shownPath(volume.source)} is in use by ${names.split("\n").join(", ")} on this machine: run \`docker compose stop\` first, so that the volume gets whole files`,
  );
}

async function* archiveOf(volume: DirectoryVolume): AsyncIterable<Buffer> {
  const { inner, isLocal, settings, shape, source } = volume;
  try {
    if (!isLocal) {
      yield folderHeader({ uid: 0, gid: 0 });
      yield Buffer.alloc(2 * BLOCK_BYTES);
      return;
    }
    if (settings.length > 0) yield await settingsList(volume);
    if (shape === "file") {
      yield folderHeader(await stat(source));
      yield* packFiles(source, `${VOLUME_FOLDER}/${VOLUME_FILE}`, "follow");
      return;
    }
    const skipped = [SETTINGS_LIST, ...inner.map((path) => posix.relative(source, path))].map(
      (path) => `${VOLUME_FOLDER}/${path}`,
    );
    const select = (name: string): "pack" | "skip" => (skipped.includes(name) ? "skip" : "pack");
    yield* packFiles(source, VOLUME_FOLDER, "follow", { select });
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code !== "EACCES") throw cause;
    throw new BadValueError(
      `cannot send ${shownPath(source)} (${message}): deploy once with sudo, or move the directory away to start with an empty volume`,
      { cause },
    );
  }
}

/** Without this entry, agents would take the settings for files of a task, and never remove them. */
async function settingsList({
  settings,
  shape,
  source,
  untracked,
}: DirectoryVolume): Promise<Buffer> {
  const listed = await Promise.all(
    settings.map(async (path) => ({
      path: shape === "file" ? VOLUME_FILE : path,
      sha256: createHash("sha256")
        .update(await readFile(posix.join(source, path)))
        .digest("hex"),
      isKept: untracked.includes(path),
    })),
  );
  const text = Buffer.from(`${settingLines(listed)}\n`);
  const entry = { uid: 0, gid: 0, mode: 0o644, mtime: 0, size: text.length, target: "" };
  const header = encodeHeader({
    ...entry,
    kind: "file",
    path: `${VOLUME_FOLDER}/${SETTINGS_LIST}`,
  });
  return Buffer.concat([header, text, padding(text.length)]);
}

function folderHeader({ gid, uid }: Pick<TarEntry, "gid" | "uid">): Buffer {
  const folder = { gid, uid, mode: 0o755, mtime: 0, size: 0, target: "" };
  return encodeHeader({ ...folder, kind: "directory", path: `${VOLUME_FOLDER}/` });
}
