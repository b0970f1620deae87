/** `skep backup`: backups of volumes and of the cluster's state in a restic repository. */
import type { Command } from "../command.js";
import { archiveCommand } from "./backup/archive.js";
import { listCommand } from "./backup/ls.js";
import { cancelCommand, restoreCommand, runCommand, verifyCommand } from "./backup/operations.js";
import { replaceCommand } from "./backup/restored-copy.js";
import { rotateKeyCommand } from "./backup/rotate-key.js";
import { setUpCommand } from "./backup/setup.js";

export const BACKUP_COMMANDS: readonly Command[] = [
  archiveCommand,
  cancelCommand,
  listCommand,
  replaceCommand,
  restoreCommand,
  rotateKeyCommand,
  runCommand,
  setUpCommand,
  verifyCommand,
];
