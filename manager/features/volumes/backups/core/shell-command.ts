/** Wraps commands in scripts that work with the shell of any image. */
import { INCOMPLETE_PATH, SNAPSHOT_TAG } from "./snapshots.js";

/**
 * A command that fails before a `| gzip` must be a failure, which needs `pipefail`. The `sh` of Debian 12
 * lacks it, but such images usually have bash.
 */
const SCRIPT = `if (set -o pipefail) 2>/dev/null; then set -o pipefail; eval "$0"
elif command -v bash >/dev/null; then exec bash -o pipefail -c "$0"
elif [ "$1" = plain ]; then eval "$0"
else echo "no shell of this image has pipefail, so a failure before the | would go unnoticed" >&2; exit 126
fi`;

const PIPE = /(?<!\|)\|(?!\|)/;

export function shellCommand(line: string): readonly string[] {
  return ["sh", "-c", SCRIPT, line, PIPE.test(line) ? "piped" : "plain"];
}

/**
 * Children are ended before their parents: the container's first process inherits orphans, and PostgreSQL
 * restarts if one is killed. The youngest child is ended first, so that the end of a pipeline never sees the end of its input.
 * A zombie does not count as a child. Its parent may be waiting for input, and needs the signal to learn of the end.
 */
const END_PROCESS = `end() {
  children=
  for child in $(cat /proc/$1/task/*/children); do
    case $(cat /proc/$child/stat) in *") Z "*) ;; *) children="$child $children" ;; esac
  done
  [ -n "$children" ] || kill -$signal $1
  for child in $children; do end $child; done
}`;

/** The engine cannot end a command, but closes its input when the connection ends. */
const SUPERVISOR = `${END_PROCESS}
exec 3<&0
"$@" </dev/null 3<&- & command=$!
exec >/dev/null 2>&1
{
  read -r line <&3; trap '' TERM
  for signal in TERM TERM TERM KILL KILL KILL; do kill -0 $command || exit 0; end $command; sleep 1; done
  kill -KILL $command; exit 0
} & watcher=$!
wait $command; status=$?
kill $watcher; wait $watcher && kill -KILL -$$
exit $status`;

/** The command and its children end when the input does. */
export function whileInputIsOpen(command: readonly string[]): readonly string[] {
  return ["sh", "-c", SUPERVISOR, "sh", ...command];
}

/** The first line of the output is the id of the command's process. */
export function printingProcessId(command: readonly string[]): readonly string[] {
  return ["sh", "-c", 'echo $$; exec "$@"', "sh", ...command];
}

/** The directory of a process that has ended stays empty, even if another process gets its id. */
const WATCHER = `${END_PROCESS}
cd "/proc/$0" 2>/dev/null || cd /proc/self/fd
echo watching; read -r line
exec >/dev/null 2>&1
for signal in TERM TERM TERM KILL KILL KILL; do [ -e stat ] || exit 0; end $0; sleep 1; done
[ ! -e stat ] || kill -KILL $0`;

/** Prints `watching`, waits for the end of its input, and then ends that process and its children. */
export function endingProcess(id: string): readonly string[] {
  return ["sh", "-c", WATCHER, id];
}

const PASS_CONFIRMED = `exec 5>&1
echo reading >&4
size=$(tee /dev/fd/5 <&3 | wc -c)
[ -e "$0" ] && [ $size = "$(cat "$0")" ] && exit
echo "its input is incomplete" >&2; exit 1`;

/**
 * Lets restic store its input only if that is whole. The end of the input proves nothing, because a lost
 * connection ends it too. So the sender first writes the size into a file. The line `reading` says that
 * restic has its lock.
 * @param backup restic with the arguments of a backup
 */
export function storingConfirmedInput(
  backup: readonly string[],
  sizeFile: string,
): readonly string[] {
  const source = ["--stdin-from-command", "--", "sh", "-c", PASS_CONFIRMED, sizeFile];
  return ["sh", "-c", 'rm -f "$0"; exec "$@" 3<&0 4>&1', sizeFile, ...backup, ...source];
}

const FORGET_INCOMPLETE = `output=$("$@"); status=$?
id=\${output##*snapshot }; id=\${id%% *}
{
  [ $status != 3 ] || "$1" "$2" forget "$id" ||
    echo | "$1" "$2" backup --retry-lock=1m "--host=$0" --tag=${SNAPSHOT_TAG} --stdin "--stdin-filename=${INCOMPLETE_PATH}$id"
} >/dev/null 2>&1
printf '%s\\n' "$output"; exit $status`;

/**
 * restic stores a snapshot even if it could not read every file. Plain restic and the managers of earlier
 * releases know no completion marks, so the helper removes such a snapshot at once. The lock of another upload
 * prevents that, but not a further snapshot that marks it as incomplete.
 * @param backup the program, one flag for all of its commands, and the arguments of a backup
 */
export function forgettingIncomplete(key: string, backup: readonly string[]): readonly string[] {
  return ["sh", "-c", FORGET_INCOMPLETE, key, ...backup];
}
