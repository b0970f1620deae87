/**
 * Shell code that finds out whether the server of a container has started. The official images of databases
 * initialize an empty volume with a temporary server, which has a Unix socket and no TCP port.
 */

/**
 * Defines `has_port` and `has_socket`, which succeed if a process of the container listens on one. In the kernel's
 * tables, `0A` is the TCP state LISTEN, `00010000` the flag of a listening Unix socket, and `0001` and `0005` are
 * the types stream and seqpacket.
 */
export const LISTENER_TESTS = `has_port() { grep -qs ':0000 0A ' /proc/net/tcp /proc/net/tcp6; }
has_socket() { grep -qs ' 00010000 000[15] 01 ' /proc/net/unix; }`;

/** Waits until the server has a TCP port, and fails after 30 minutes. */
export const UNTIL_LISTENING = `${LISTENER_TESTS}
waited=0
until has_port; do
  [ $((waited += 1)) -le 1800 ] || { echo "the server has not opened its TCP port within 30 minutes" >&2; exit 1; }
  sleep 1
done`;
