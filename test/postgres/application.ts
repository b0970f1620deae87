/** An application of the recipe's database: a task with `psql` and the password of `app`. */
import { eventually } from "../e2e/eventually.js";
import type { CommandResult } from "../setup/command-line.js";
import { patienceMs } from "../setup/patience.js";
import { DATABASE_IMAGE } from "./images.js";
import type { RunningDatabase } from "./running-database.js";

export const APPLICATION = {
  image: DATABASE_IMAGE,
  pull_policy: "never",
  command: ["sleep", "infinity"],
  stop_signal: "SIGKILL",
  environment: { PGHOST: "db", PGUSER: "app", PGCONNECT_TIMEOUT: "10" },
  secrets: ["db_password"],
};

/** In a task of the service `web`. */
export function inApplication(
  database: RunningDatabase,
  ...command: string[]
): Promise<CommandResult> {
  const shell = ["sh", "-c", 'PGPASSWORD=$(cat /run/secrets/db_password) exec "$@"', "sh"];
  return database.run(["exec", `${database.stack}_web`, "--", ...shell, ...command]);
}

/** Repeats the statements until the database answers, as an application would. */
export function askAsApplication(database: RunningDatabase, sql: string): Promise<string> {
  const ask = async (): Promise<string> => {
    const { code, stderr, stdout } = await inApplication(database, "psql", "-qAtc", sql);
    if (code !== 0) throw new Error(stderr);
    return stdout.trim();
  };
  return eventually(sql, ask, patienceMs(120_000));
}
