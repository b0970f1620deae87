/** Several commands restore something. The help of each says which to use for what. */
import { docsCommand } from "../../shared/model/docs-command.js";

export const RESTORING_COMMANDS = [
  { command: "backup restore", flag: "", restores: "a volume or a database from its backups" },
  {
    command: "backup replace",
    flag: "",
    restores: "the copy that --beside made, as the live data",
  },
  {
    command: "volume revert",
    flag: "",
    restores: "the data that a restore or a failover replaced",
  },
  {
    command: "rollback",
    flag: "--restore-data",
    restores: "a release with the snapshot of its data",
  },
  { command: "volume restore", flag: "", restores: "a volume from a tar file" },
  { command: "swarm restore", flag: "", restores: "the cluster's state, if all managers are lost" },
] as const;

/**
 * @param path such as `skep backup restore`
 * @returns nothing for a command that restores nothing
 */
export function restoreChoices(path: string): string {
  if (!RESTORING_COMMANDS.some(({ command }) => path === `skep ${command}`)) return "";
  const rows = RESTORING_COMMANDS.map(({ command, flag, restores }) => ({
    line: `skep ${command} ${flag}`.trim(),
    restores,
  }));
  const width = Math.max(...rows.map(({ line }) => line.length));
  return [
    `Which command restores what (see ${docsCommand("restore")}):`,
    ...rows.map(({ line, restores }) => `  ${line.padEnd(width)}  ${restores}`),
  ].join("\n");
}
