/** Queries PostgreSQL, also across a failover. The driver reads `PGHOST`, `PGUSER` and `PGDATABASE`. */
import { readFileSync } from "node:fs";
import { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import { DatabaseError, Pool } from "pg";

/** A host without power refuses nothing, so only a time limit ends an attempt to reach it. */
const CONNECT_LIMIT_MS = 1_000;
/** A busy server needs longer for a login. If all clients gave up and began again, it would never finish one. */
const LOGIN_LIMIT_MS = 5_000;
const RETRY_FOR_MS = 15_000;
/** The pause doubles, because each attempt logs in anew, and that load would slow down a promotion that has begun. */
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 1_600;
/** SQLSTATE of a broken connection, of a server that starts or stops, and of a former primary. */
const FAILOVER_CODES = /^(08|57P|25006)/;

const pool = new Pool({
  password: readFileSync(process.env.PGPASSWORD_FILE, "utf8").trim(),
  max: 4,
  stream: socketWithConnectLimit,
  connectionTimeoutMillis: LOGIN_LIMIT_MS,
  allowExitOnIdle: true,
});
// Without a listener, the loss of an idle connection would end the process.
pool.on("error", (error) => console.error(`database: ${error.message}`));

function socketWithConnectLimit() {
  const socket = new Socket();
  const giveUp = () => socket.destroy(new Error("the database's host does not answer"));
  const timer = setTimeout(giveUp, CONNECT_LIMIT_MS);
  return socket.once("connect", () => clearTimeout(timer)).once("close", () => clearTimeout(timer));
}

/**
 * Repeats the statement until a primary answers. An attempt without an answer may have been
 * committed, so the statement must be idempotent.
 */
export async function query(text, { values, limitMs } = {}) {
  const deadline = performance.now() + RETRY_FOR_MS;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs *= 2) {
    try {
      return await pool.query({ text, values, query_timeout: limitMs });
    } catch (error) {
      const isFinal = error instanceof DatabaseError && !FAILOVER_CODES.test(error.code);
      if (isFinal || performance.now() > deadline) throw error;
      await sleep(Math.min(pauseMs, LONGEST_PAUSE_MS));
    }
  }
}
