/** `skep service`: manages services. */
import type { Subcommand } from "../command.js";
import { abortCommand, promoteCommand } from "./service/canaries.js";
import { createCommand } from "./service/create.js";
import { explainCommand } from "./service/explain.js";
import { historyCommand } from "./service/history.js";
import { inspectCommand } from "./service/inspect.js";
import { logsCommand } from "./service/logs.js";
import { listCommand } from "./service/ls.js";
import { PLAN_COMMANDS } from "./service/plan.js";
import { psCommand } from "./service/ps.js";
import { rebalanceCommand } from "./service/rebalance.js";
import { relocateCommand } from "./service/relocate.js";
import { removeCommand } from "./service/rm.js";
import { rollbackCommand } from "./service/rollback.js";
import { runCommand } from "./service/run.js";
import { scaleCommand } from "./service/scale.js";
import { statsCommand } from "./service/stats.js";
import { updateCommand } from "./service/update.js";

export const SERVICE_COMMANDS: readonly Subcommand[] = [
  abortCommand,
  createCommand,
  explainCommand,
  historyCommand,
  inspectCommand,
  listCommand,
  logsCommand,
  PLAN_COMMANDS,
  promoteCommand,
  psCommand,
  rebalanceCommand,
  relocateCommand,
  removeCommand,
  rollbackCommand,
  runCommand,
  scaleCommand,
  statsCommand,
  updateCommand,
];
