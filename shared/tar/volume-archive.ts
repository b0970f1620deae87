/**
 * The archives of volumes: tar files as the engine writes them, with everything below one folder,
 * whose own entry has the owner and the permissions of the volume.
 */
import { InvalidArgumentError } from "../errors/cluster-error.js";
import { kindOf } from "./tar-header.js";
import { TarReader } from "./tar-reader.js";

export const VOLUME_ARCHIVE_TYPE = "application/x-tar";
/** The folder in the archive. */
export const VOLUME_FOLDER = "volume";
/** Twice Linux's `PATH_MAX`, beyond which no engine can unpack a file. */
const PATH_LENGTH_MAX = 8_192;

/**
 * Passes the archive on and fails before its end if it is incomplete or not a volume's archive: the
 * engine would accept both, and leave out files.
 * @param trailer `cut`: of the blocks of zeros at the end, only the first is passed on
 * @param symbolicLinks `refuse`: the archive must have none
 * @throws InvalidArgumentError, and what `content` throws
 */
export async function* checkedArchive(
  content: AsyncIterable<Uint8Array>,
  trailer: "whole" | "cut" = "whole",
  symbolicLinks: "allow" | "refuse" = "allow",
): AsyncIterable<Uint8Array> {
  const links = new Set<string>();
  const check = (name: string): string => {
    if (name.length > PATH_LENGTH_MAX)
      throw new InvalidArgumentError(`the archive contains a path of ${name.length} characters`);
    const parts = name.split("/").filter((part) => part !== "" && part !== ".");
    const isBelow = name.startsWith(VOLUME_FOLDER) && parts[0] === VOLUME_FOLDER;
    if (!isBelow || parts.includes("..")) {
      throw new InvalidArgumentError(
        `the archive contains ${JSON.stringify(name)}: everything must be below ${VOLUME_FOLDER}/`,
      );
    }
    let path = VOLUME_FOLDER;
    for (const part of parts.slice(1)) {
      if (links.has(path))
        throw new InvalidArgumentError(
          `the archive contains ${JSON.stringify(name)}, which is behind one of its symbolic links`,
        );
      path += `/${part}`;
    }
    return path;
  };
  const reader = new TarReader({
    entry: ({ path, target, type }) => {
      const normalized = check(path);
      if (kindOf(type) === "hard-link") check(target);
      if (kindOf(type) !== "symbolic-link") return;
      if (symbolicLinks === "refuse")
        throw new InvalidArgumentError(
          `the archive contains the symbolic link ${JSON.stringify(path)}, which this volume cannot have`,
        );
      links.add(normalized);
    },
  });
  for await (const chunk of content) {
    const readBytes = reader.write(chunk);
    if (trailer === "whole") yield chunk;
    else if (readBytes > 0) yield chunk.subarray(0, readBytes);
  }
  reader.end();
}
