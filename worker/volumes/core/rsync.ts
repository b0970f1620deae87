/**
 * The scripts that run rsync for one pass of a copy, and the meaning of their output.
 *
 * The target's rsync is the client, so it checks the names that it receives. Neither side takes a path or
 * an option from the other.
 */
import {
  type ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { CopyProgress } from "../../../shared/model/volumes/volume-orders.js";

/** During a `live` pass the original may change. The `last` one compares contents. */
export type Pass = "live" | "last";
/** `both`: the two volumes are on this host. */
export type Side = "sender" | "receiver" | "both";

export interface ScriptResult {
  readonly status: number;
  readonly errors: string;
}

/** Where the scripts expect the volumes, and the named pipes `in` and `out` to the other side. */
export const PATHS = { source: "/source", target: "/target", pipes: "/pipes" } as const;

/** A second `--xattrs` includes rsync's own attributes. The window of -1 compares nanoseconds. */
const KEEP_ALL =
  "--archive --hard-links --acls --xattrs --xattrs --sparse --numeric-ids --modify-window=-1";

const NO_RSYNC = 126;
/** Exit statuses of rsync(1). */
const PARTIAL = 23;
const VANISHED = 24;
const INTERRUPTED = [10, 12, 13, 20, 137, 141];
/** These causes do not go away when the original stops changing. */
const LASTING =
  /No space left|quota exceeded|not supported|not permitted|Input\/output error|too large|Read-only/;

const SIZE = `du -sb ${PATHS.source} 2>/dev/null | cut -f1`;
/** Descriptor 5 keeps the opening from waiting for a writer that has gone already. */
const OPEN_PIPES = `exec 5<>${PATHS.pipes}/in 3<${PATHS.pipes}/in 5>&- 4>${PATHS.pipes}/out`;
/** This takes the place of SSH. Of the server's command, it passes on only the features of the protocol. */
const REMOTE_SHELL = `sh -c 'echo "\${4##*e}" >&4; exec 5<&0; cat <&5 >&4 & exec cat <&3'`;

export function rsyncScript(
  side: Side,
  pass: Pass,
): { readonly text: string; readonly args: readonly string[] } {
  const options = `${KEEP_ALL}${pass === "last" ? " --checksum" : ""}`;
  const steps = {
    sender: `${OPEN_PIPES}
      ${SIZE} >&4
      read -r features <&3 || exit 12
      exec rsync --server --sender "-e$features" ${options} --inplace . ${PATHS.source}/ <&3 >&4`,
    receiver: `${OPEN_PIPES}
      ${receiving("read -r size <&3 || exit 12", `${options} --blocking-io --rsh "$1" source:${PATHS.source}/`)}`,
    both: receiving(`size=$(${SIZE})`, `${options} ${PATHS.source}/`),
  };
  const text = `version=$(rsync --version) || exit ${NO_RSYNC}\n${steps[side]}`;
  return { text, args: [REMOTE_SHELL] };
}

/**
 * - rsync never separates names that an earlier pass has linked, so they are removed and linked again.
 * - Writing in place needs no room for a second file. Before 3.2.4, it left old data in a hole at the end.
 * - A live pass syncs as well, which shortens the last one.
 */
function receiving(readSize: string, source: string): string {
  return `find ${PATHS.target} ! -type d -links +1 -delete || exit
    ${readSize}
    echo "size $size"
    case $version in
      *"version 3."[01].* | *"version 3.2."[0-3]" "*) inplace= ;;
      *) inplace=--inplace ;;
    esac
    rsync $inplace --delete --info=progress2 --no-human-readable ${source} ${PATHS.target}/
    status=$?
    sync -f ${PATHS.target} && exit $status`;
}

/** @param line of a script's standard output */
export function progressAfter(before: CopyProgress, line: string): CopyProgress {
  const [, size = before.totalBytes] = /^size (\d{1,15})$/.exec(line) ?? [];
  const [, bytes = before.bytes] = /^\s*(\d{1,15})\s+\d+%/.exec(line) ?? [];
  return { bytes: Number(bytes), totalBytes: Math.max(Number(size), Number(bytes)) };
}

/** An `UnavailableError` may only be the effect of a failure on the other side. */
export function rsyncFailure(
  { errors, status }: ScriptResult,
  { hostname, pass, side }: { readonly hostname: string; readonly pass: Pass; readonly side: Side },
): ClusterError | undefined {
  if (status === 0) return undefined;
  if (status === NO_RSYNC)
    return new FailedPreconditionError(
      `${hostname} needs rsync to copy volumes: install its package "rsync" (${errors.trim()})`,
    );
  const lines = errors.split("\n").filter((line) => line.trim() !== "");
  const lasting = lines.find((line) => LASTING.test(line));
  const isIncomplete = status === PARTIAL || status === VANISHED;
  if (isIncomplete && pass === "live" && lasting === undefined) return undefined;
  const message = `the copy failed on ${hostname}: ${lasting ?? lines[0] ?? `rsync ended with status ${status}`}`;
  const isEffect = lasting === undefined && (side === "sender" || INTERRUPTED.includes(status));
  return isEffect ? new UnavailableError(message) : new FailedPreconditionError(message);
}
