/** Shell commands for the copy of a service, whose server may still be starting when its container runs. */
import { LISTENER_TESTS } from "../../../../../shared/model/listening-server.js";

/** When a container without a TCP port is expected to open one: in any case, once it has a Unix socket, or never. */
export type PortExpected = "always" | "after-socket" | "never";

export interface ContainerFacts {
  /** The ports have the engine's form, such as `5432/tcp`. */
  readonly exposedPorts: readonly string[];
  /** A health check or a readiness command has said that the container works. */
  readonly isChecked: boolean;
}

/** An exposed port counts even after a check, which a temporary server may have passed. */
export function portExpected({ exposedPorts, isChecked }: ContainerFacts): PortExpected {
  if (exposedPorts.some((port) => port.endsWith("/tcp"))) return "always";
  return isChecked ? "never" : "after-socket";
}

const AFTER_PORT = `${LISTENER_TESTS}
expected=$0 seconds=$1; shift
while [ $((seconds -= 1)) -ge 0 ] && command -v grep >/dev/null && ! has_port; do
  [ $expected = always ] || has_socket || break
  expected=always; sleep 1
done
exec "$@"`;

/** Delays the command until a port is open. After the limit it runs anyway, because the server may need no port. */
export function afterPortOpens(
  command: readonly string[],
  expected: PortExpected,
  limitSeconds: number,
): readonly string[] {
  if (expected === "never") return command;
  return ["sh", "-c", AFTER_PORT, expected, String(limitSeconds), ...command];
}

const COUNT_UNREAD = `"$@" && exit
status=$?
printf '\\n%s\\n' "$0"; wc -c 2>/dev/null
exit $status`;

/**
 * If the command fails, the wrapper prints a line with the mark. It then reads the rest of the input, and prints
 * the number of those bytes.
 */
export function countingUnreadInput(command: readonly string[], mark: string): readonly string[] {
  return ["sh", "-c", COUNT_UNREAD, mark, ...command];
}
