/**
 * The programs that `skepd` starts. Their paths are relative to this file, which is as deep in the
 * sources as its chunk is in the bundle.
 */
import { fileURLToPath } from "node:url";

export const DNS_SERVER = fileURLToPath(
  new URL("../worker/network/dns/dns-main.js", import.meta.url),
);
export const API_SOCKET_PROGRAM = fileURLToPath(
  new URL("../worker/api-socket/api-socket-main.js", import.meta.url),
);
