/** `skep stack`: manages stacks, the services of Compose files. */
import type { Subcommand } from "../command.js";
import { configCommand } from "./stack/config.js";
import { deployCommand } from "./stack/deploy.js";
import { logsCommand } from "./stack/logs.js";
import { listCommand } from "./stack/ls.js";
import { psCommand } from "./stack/ps.js";
import { removeCommand } from "./stack/rm.js";
import { servicesCommand } from "./stack/services.js";

export const STACK_COMMANDS: readonly Subcommand[] = [
  configCommand,
  deployCommand,
  logsCommand,
  listCommand,
  psCommand,
  removeCommand,
  servicesCommand,
];
