/** Turns the project's read-only mounts, and the settings of its volumes, into configs and secrets, which reach every host. */
import { createHash } from "node:crypto";
import { basename, join, posix, relative } from "node:path";

import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { SHIPPED_LABEL } from "../../../shared/model/secret.js";
import { BadValueError } from "../../errors.js";
import type { Problems } from "../core/problems.js";
import { type Position, positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import { shownPath } from "../project-files.js";
import type { ComposeFile, ComposeFileObject } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import type { ServiceVolume } from "../schema/volumes.js";
import { scopedName, slug } from "../specs/stack-names.js";
import { targetsOf } from "./bind-mounts.js";
import { looksLikeFile } from "./file-kinds.js";
import { kindOf, type LocalFile, readLocalFiles } from "./local-files.js";

/** A name has up to 64 characters, and ends with the hash. */
const READABLE_LENGTH = 55;
const HASH_LENGTH = 8;

const FOLDER_MODE = 0o755;

/** A config cannot be empty, but the result of a template can. */
const EMPTY: ComposeFileObject = { content: '{{""}}', template_driver: "golang" };

/** What a mount becomes. */
interface Shipment {
  readonly volumes: readonly ServiceVolume[];
  /** The paths are relative to the mount, and to `source`. */
  readonly files: readonly LocalFile[];
  readonly source: string;
  readonly warning?: string;
}

/** @param deployed the services of the stack */
export function withShippedFiles(
  project: Project,
  deployed: readonly ServiceSpec[],
  problems: Problems,
): ComposeFile {
  const { model } = project;
  const secrets = deployed
    .flatMap(({ TaskTemplate }) => TaskTemplate?.ContainerSpec?.Secrets ?? [])
    .map(({ SecretName }) => SecretName);
  const objects = { configs: new Map(model.configs), secrets: new Map(model.secrets) };
  const services = new Map<string, ComposeService>();
  for (const [name, service] of model.services ?? []) {
    const volumes: ServiceVolume[] = [];
    const references = {
      configs: [...(service.configs ?? [])],
      secrets: [...(service.secrets ?? [])],
    };
    for (const volume of service.volumes ?? []) {
      const at = positionOfMount(project, name, volume);
      try {
        const { files, source, volumes: mounts, warning } = shipmentOf(volume, service);
        volumes.push(...mounts);
        if (warning !== undefined) problems.warn(at, `services.${name}.volumes: ${warning}`);
        for (const file of files) {
          const object = fileObject(project, join(source, file.path), file);
          // Git does not keep the mode that has made a file a secret.
          const section = secrets.includes(object.name) ? "secrets" : file.section;
          objects[section].set(object.name, object);
          const access = { mode: file.mode, uid: String(file.uid), gid: String(file.gid) };
          const target = posix.join(volume.target ?? "", file.path);
          references[section].push({ source: object.name, target, ...access });
        }
      } catch (error) {
        if (!(error instanceof BadValueError)) throw error;
        problems.error(at, `services.${name}.volumes: ${error.message}`);
      }
    }
    services.set(name, { ...service, ...references, volumes });
  }
  return { ...model, ...objects, services };
}

/** A mount that was added for an inner directory has the position of the list. */
function positionOfMount(project: Project, name: string, { target }: ServiceVolume): Position {
  const { volumes = [] } = project.declaredServices?.get(name) ?? {};
  const index = volumes.findIndex((volume) => volume.target === target);
  return positionOf(project.root, ["services", name, "volumes", index]);
}

/** @throws BadValueError */
function shipmentOf(volume: ServiceVolume, service: ComposeService): Shipment {
  const { found, isRelative, read_only: isReadOnly, settings } = volume;
  const { source = "", target = "", volumeKey = "its key" } = volume;
  if (settings !== undefined) {
    const files = settings.paths.flatMap((path) =>
      readLocalFiles(join(settings.source, path), () => false).files.map((file) => ({
        ...file,
        path,
        // Applications keep their tokens in these files, and Git does not keep the mode that would say so.
        section: file.bytes > 0 ? ("secrets" as const) : file.section,
      })),
    );
    return { volumes: [volume], files, source: settings.source };
  }
  if (isRelative !== true && found === undefined) return { volumes: [volume], files: [], source };
  if (found === "nowhere" || kindOf(source) === "missing") {
    const absence =
      found === "nowhere" ? `no host has ${source}` : `${shownPath(source)} does not exist`;
    if (looksLikeFile(source, target)) throw new BadValueError(absence);
    const warning = `${absence}, so the task gets an empty directory`;
    return { volumes: [emptyFolder(target)], files: [], source, warning };
  }
  const others = targetsOf(service);
  const { files, folders } = readLocalFiles(source, (path) =>
    others.includes(posix.join(target, path)),
  );
  const volumes = folders.map((path) => emptyFolder(posix.join(target, path)));
  if (isReadOnly === true) return { volumes, files, source };
  const warning = `${shownPath(source)} is shipped read-only, so a write to ${target} fails. Add :ro to confirm that. If a task writes to it, add ${volumeKey} to the top-level volumes, which keeps the writes and ties the service to a host.`;
  return { volumes, files, source, warning };
}

/** An empty tmpfs hides what the image has in the folder, as a bind mount would. */
function emptyFolder(target: string): ServiceVolume {
  return { type: "tmpfs", target, read_only: true, tmpfs: { mode: FOLDER_MODE } };
}

/** The name follows from the path within the project, so a change of the file is a rotation. */
function fileObject(
  { folder, name: stack }: Project,
  file: string,
  { bytes }: LocalFile,
): ComposeFileObject & { readonly name: string } {
  const path = bytes === 0 ? "" : relative(folder, file);
  const readable = slug(scopedName(stack, basename(path) || "empty")).slice(0, READABLE_LENGTH);
  const hash = createHash("sha256").update(scopedName(stack, path)).digest("hex");
  return {
    name: `${readable}-${hash.slice(0, HASH_LENGTH)}`,
    labels: new Map([[SHIPPED_LABEL, path]]),
    ...(bytes === 0 ? EMPTY : { file }),
  };
}
