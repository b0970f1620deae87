/**
 * Skep mounts a task's secrets, its configs and its `resolv.conf` like files of the user. In Docker
 * they are no mounts: `inspect` does not list them, and `--volumes-from` does not pass them on.
 */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { type Fields, fieldsOf, textOf } from "./container-request.js";

/** The sources that `worker/engine/memory-files.ts` and `worker/network/task-files.ts` create. */
const OWN_SOURCE = /^\/dev\/shm\/skep\.docker\.|\/network\/tasks\/\w+\/resolv\.conf$/;
/** The mode of `--volumes-from` has at most one word for the access, and one for SELinux. */
const MODE = /^(?:r[ow](?:,[zZ])?|[zZ](?:,r[ow])?)?$/;

/**
 * @param container the engine's description of a container, from `inspect` or from a list
 * @returns the same object if the container has no mounts of Skep
 */
export function withoutOwnMounts(container: Fields): Fields {
  if (!mountsOf(container).some(isOwn)) return container;
  const host = fieldsOf(container["HostConfig"]);
  const ofUser = (fields: Fields): Fields[] => mountsOf(fields).filter((mount) => !isOwn(mount));
  return {
    ...container,
    Mounts: ofUser(container),
    ...("Mounts" in host && { HostConfig: { ...host, Mounts: ofUser(host) } }),
  };
}

/** The entries of `--volumes-from`, such as `db:ro`. */
export function volumesFrom(body: Fields): readonly string[] {
  const entries = fieldsOf(body["HostConfig"])["VolumesFrom"];
  return Array.isArray(entries) ? entries.map(textOf) : [];
}

/**
 * Replaces an entry of `--volumes-from` by the user's mounts of that container.
 * @param source the inspected container
 * @returns `body` itself if the container has no mounts of Skep, so that the engine handles the entry
 * @throws MalformedRequestError the entry has a mode that the engine would refuse
 */
export function withVolumesOf(body: Fields, entry: string, source: Fields): Fields {
  const shown = withoutOwnMounts(source);
  if (shown === source) return body;
  const [, mode = ""] = /:(.*)/s.exec(entry) ?? [];
  if (!MODE.test(mode)) throw new MalformedRequestError(`invalid mode: ${mode}`);
  const host = fieldsOf(body["HostConfig"]);
  const binds = Array.isArray(host["Binds"]) ? host["Binds"].map(textOf) : [];
  const targets = [
    ...mountsOf(host).map(({ Target }) => Target),
    ...binds.map((bind) => bind.split(":")[1]),
  ];
  const taken = new Set(targets.map(cleanPath));
  const specs = mountsOf(fieldsOf(shown["HostConfig"]));
  const inherited = mountsOf(shown)
    .filter(({ Destination }) => !taken.has(cleanPath(Destination)))
    .map(({ Destination: Target, Name, RW, Source, Type }) => ({
      // The spec has the options, such as a subpath. Volumes of the image have none.
      ...specs.find((spec) => spec["Target"] === Target),
      Type,
      Source: Name ?? Source,
      Target,
      ReadOnly: RW !== true || mode.split(",").includes("ro"),
    }));
  const VolumesFrom = volumesFrom(body).filter((other) => other !== entry);
  return {
    ...body,
    HostConfig: { ...host, Mounts: [...mountsOf(host), ...inherited], VolumesFrom },
  };
}

function cleanPath(path: unknown): string {
  return textOf(path)
    .split("/")
    .filter((part) => part !== "" && part !== ".")
    .join("/");
}

function mountsOf({ Mounts }: Fields): Fields[] {
  return Array.isArray(Mounts) ? Mounts.map(fieldsOf) : [];
}

function isOwn({ Source }: Fields): boolean {
  return OWN_SOURCE.test(textOf(Source));
}
