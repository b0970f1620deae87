/**
 * Opens sockets for the DNS server in the network namespace in which it is started, and passes them
 * to its parent. A program of its own, because it runs for each task and must start fast.
 *
 * Usage: `open-sockets-main REQUEST`, a `SocketRequest` as JSON.
 */
import { openSockets, type SocketRequest } from "./namespace-sockets.js";

/** Opening takes a tenth of a second. A process that hangs would keep the task's namespace alive. */
const TIME_LIMIT_MS = 30_000;

AbortSignal.timeout(TIME_LIMIT_MS).addEventListener("abort", () => process.exit(1));
// The server has ended, and nobody takes the sockets.
process.once("disconnect", () => process.exit(1));
if (!process.connected) process.exit(1); // it ended before this line
void openSockets(JSON.parse(process.argv[2] ?? "") as SocketRequest).then(() => process.exit(0));
