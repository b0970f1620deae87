/** Commands for the shell of any image. */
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
 * The engine cannot end a command, but closes its input when the connection ends. Children are ended before
 * their parents: the container's first process inherits orphans, and PostgreSQL restarts if one is killed.
 */
const SUPERVISOR = `end() {
  set -- $1 $(cat /proc/$1/task/*/children)
  if [ $# = 1 ]; then kill -$signal $1; else shift; for child do end $child; done; fi
}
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

const FORGET_INCOMPLETE = `output=$("$@"); status=$?
id=\${output##*snapshot }; id=\${id%% *}
{
  [ $status != 3 ] || "$1" "$2" forget "$id" ||
    echo | "$1" "$2" backup --retry-lock=1m "--host=$0" --tag=${SNAPSHOT_TAG} --stdin "--stdin-filename=${INCOMPLETE_PATH}$id"
} >/dev/null 2>&1
printf '%s\\n' "$output"; exit $status`;

/**
 * restic stores a snapshot even if it could not read every file, and only its status says so. The leader
 * may be lost before it learns that, so the helper removes such a snapshot. The lock of another upload
 * prevents that, but not a further snapshot that marks it.
 * @param backup the program, one flag for all of its commands, and the arguments of a backup
 */
export function forgettingIncomplete(key: string, backup: readonly string[]): readonly string[] {
  return ["sh", "-c", FORGET_INCOMPLETE, key, ...backup];
}
