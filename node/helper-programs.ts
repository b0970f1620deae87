/** The programs that a worker starts. */
import { programPath } from "../shared/program-path.js";

export const DNS_SERVER = programPath("worker/network/dns/dns-main.js");
export const API_SOCKET_PROGRAM = programPath("worker/api-socket/api-socket-main.js");
export const LEASE_RENEWER = programPath("worker/volumes/fence/renewer/renewer-main.js");
