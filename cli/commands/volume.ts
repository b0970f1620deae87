/** `skep volume`: the volumes of all nodes. */
import type { Command } from "../command.js";
import { assignCommand } from "./volume/assign.js";
import { backupCommand } from "./volume/backup.js";
import { cancelCommand } from "./volume/cancel.js";
import { convertCommand } from "./volume/convert.js";
import { inspectCommand } from "./volume/inspect.js";
import { listCommand } from "./volume/ls.js";
import { moveCommand } from "./volume/move.js";
import { restoreCommand } from "./volume/restore.js";
import { revertCommand } from "./volume/revert.js";
import { removeCommand } from "./volume/rm.js";

export const VOLUME_COMMANDS: readonly Command[] = [
  assignCommand,
  backupCommand,
  cancelCommand,
  convertCommand,
  inspectCommand,
  listCommand,
  moveCommand,
  restoreCommand,
  revertCommand,
  removeCommand,
];
