/** The isolation of a host in a live drill. */
import { MINUTE_MS, SECOND_MS } from "../core/time.js";

/** A shorter isolation may go unnoticed, and nobody can end a longer one from outside. */
export const ISOLATION_MS = { min: 5 * SECOND_MS, max: 10 * MINUTE_MS };
/** The isolation begins this long after the request, so that the answer still gets out. */
export const ISOLATION_DELAY_MS = 2 * SECOND_MS;
/** The nftables table on the isolated host. */
export const ISOLATION_TABLE = "inet skep_drill";
/** The port of SSH stays open during an isolation. */
export const SSH_PORT = 22;
/** keepalived asks for its router's health at this address, so that a drill can refuse only these requests. */
export const HEALTH_CHECK_ADDRESS = "127.0.0.112";
