/** Removes a laboratory once the process that created it has ended, in whatever way. */
import { type AfterExit, runAfterExit } from "../provision/after-exit.mjs";
import { startTicks } from "../provision/processes.mjs";
import { LAB } from "./built-programs.js";
import { RECORD_FILE } from "./record.js";

/** The watchers, by folder of the laboratory. */
const watchers = new Map<string, AfterExit>();

/**
 * This script checks the owner first, because the folder may by then contain a laboratory of
 * another process.
 */
const REMOVE_IF_OWNED = `
  record="$SKEP_LAB_DIR/$1" owner=$2; shift 2
  [ -e "$record" ] && ! grep -q -F "$owner" "$record" && exit
  exec "$@"
`;

/** Identifies this process, also after its pid was reused. */
export function ownerId(): string {
  return `${process.pid}-${startTicks(process.pid) ?? ""}`;
}

/** @param dir is the folder of a laboratory that is recorded as owned by this process. */
export function watchOwner(dir: string): void {
  const down = [process.execPath, LAB, "down"];
  const args = ["sh", RECORD_FILE, `"${ownerId()}"`, ...down];
  watchers.set(dir, runAfterExit(["sh", "-c", REMOVE_IF_OWNED, ...args], { SKEP_LAB_DIR: dir }));
}

/** Ends the watcher of a laboratory that was removed. */
export async function dismissWatcher(dir: string): Promise<void> {
  const watcher = watchers.get(dir);
  watchers.delete(dir);
  await watcher?.dismiss();
}
