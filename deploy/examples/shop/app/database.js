/** Connects to PostgreSQL. The driver reads the host and the user from `PGHOST` and `PGUSER`. */
import { readFileSync } from "node:fs";

import { Pool } from "pg";

export function openDatabase() {
  const password = readFileSync(process.env.PGPASSWORD_FILE, "utf8").trim();
  const pool = new Pool({ password, max: 4 });
  // Without a listener, the loss of an idle connection would end the process.
  pool.on("error", (error) => console.error(`database: ${error.message}`));
  return pool;
}
