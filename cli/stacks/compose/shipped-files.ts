/** Replaces the bind mounts with a relative source by configs and secrets, which reach every host. */
import { createHash } from "node:crypto";
import { basename, join, posix, relative } from "node:path";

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
import { volumeKeyOf } from "./data-folders.js";
import { kindOf, type LocalFile, readLocalFiles } from "./local-files.js";

/** A name has up to 64 characters, and ends with the hash. */
const READABLE_LENGTH = 55;
const HASH_LENGTH = 8;

const FOLDER_MODE = 0o755;

/** A config cannot be empty, but the result of a template can. */
const EMPTY: ComposeFileObject = { content: '{{""}}', template_driver: "golang" };

export function withShippedFiles(project: Project, problems: Problems): ComposeFile {
  const { model, root } = project;
  const objects = { configs: new Map(model.configs), secrets: new Map(model.secrets) };
  const services = new Map<string, ComposeService>();
  for (const [name, service] of model.services ?? []) {
    const volumes: ServiceVolume[] = [];
    const references = {
      configs: [...(service.configs ?? [])],
      secrets: [...(service.secrets ?? [])],
    };
    const ship = (volume: ServiceVolume, at: Position): void => {
      const { source = "", target = "" } = volume;
      checkShippable(project, volume, service);
      if (volume.read_only !== true)
        problems.warn(
          at,
          `services.${name}.volumes: ${shownPath(source)} is shipped read-only; add :ro to confirm that`,
        );
      const others = targetsOf(service);
      const { files, folders } = readLocalFiles(source, (path) =>
        others.includes(posix.join(target, path)),
      );
      // An empty tmpfs hides what the image has in the folder, as a bind mount would.
      for (const path of folders)
        volumes.push({
          type: "tmpfs",
          target: posix.join(target, path),
          read_only: true,
          tmpfs: { mode: FOLDER_MODE },
        });
      for (const file of files) {
        const object = fileObject(project, join(source, file.path), file);
        objects[file.section].set(object.name, object);
        const access = { mode: file.mode, uid: String(file.uid), gid: String(file.gid) };
        references[file.section].push({
          source: object.name,
          target: posix.join(target, file.path),
          ...access,
        });
      }
    };
    for (const [index, volume] of (service.volumes ?? []).entries()) {
      const at = positionOf(root, ["services", name, "volumes", index]);
      try {
        if (volume.isRelative === true) ship(volume, at);
        else volumes.push(volume);
      } catch (error) {
        if (!(error instanceof BadValueError)) throw error;
        problems.error(at, `services.${name}.volumes: ${error.message}`);
      }
    }
    services.set(name, { ...service, ...references, volumes });
  }
  return { ...model, ...objects, services };
}

/** @throws BadValueError that says what to write instead */
function checkShippable(
  project: Project,
  { read_only: isReadOnly, source = "", target = "" }: ServiceVolume,
  service: ComposeService,
): void {
  const kind = kindOf(source);
  if (kind === "file" || (kind === "folder" && isReadOnly === true)) return;
  const shown = shownPath(source);
  if (isReadOnly === true) throw new BadValueError(`${shown} does not exist`);
  const volume = volumeKeyOf(project, source);
  const remedies = [
    `for data, write ${volume}:${target}, and add ${volume} to the top-level volumes`,
    kind === "folder" ? "to ship its files, add :ro" : "to ship a file, create it",
    ...("build" in service
      ? ["for sources that the image has, move the mount to the override file"]
      : []),
    "for a directory of a host, write its absolute path: the service then stays on one host",
  ];
  const problem =
    kind === "folder" ? "is a writable directory, which other hosts do not have" : "does not exist";
  throw new BadValueError([`${shown} ${problem}:`, ...remedies].join("\n  "));
}

function targetsOf({
  configs = [],
  secrets = [],
  tmpfs = [],
  volumes = [],
}: ComposeService): string[] {
  const targets = [...configs, ...secrets, ...volumes]
    .map(({ target }) => target)
    .filter((target) => target !== undefined);
  return [...targets, ...tmpfs.map((entry) => entry.replace(/:.*/, ""))].map((path) =>
    posix.resolve(path),
  );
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
