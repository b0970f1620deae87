/** Where a manager keeps its files in the data folder. */
import { join } from "node:path";

import { readMemberFile } from "../../manager/consensus/membership/member-file.js";

export function managerFolder(dataDir: string): string {
  return join(dataDir, "manager");
}

/**
 * Whether this host has joined the Raft group before. A manager certificate alone does not mean
 * that.
 */
export async function hasJoinedRaftGroup(dataDir: string): Promise<boolean> {
  return (await readMemberFile(managerFolder(dataDir))) !== undefined;
}
