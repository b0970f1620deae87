/** Deletes what a cluster left in the data folder, also after a crash while joining or leaving. */
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { readFileIfExists, syncFolder } from "../../shared/durable-file.js";
import { removeIdentity } from "./identity-files.js";
import { removeNodeSettings } from "./node-settings.js";

export async function removeClusterState(dataDir: string): Promise<void> {
  await removeNodeSettings(dataDir); // first: without this file, a restart deletes the rest
  for (const folder of ["worker", "manager", "tasks", "network", "api-socket"]) {
    await rm(join(dataDir, folder), { recursive: true, force: true });
  }
  await syncFolder(dataDir); // the identity marks what is left to delete, so it goes last
  await removeIdentity(dataDir);
}

/**
 * Whether the agent of a node has stored assignments here. It starts after the node's settings are
 * written, and they are deleted when it has left.
 */
export async function hasRunAsNode(dataDir: string): Promise<boolean> {
  return (await readFileIfExists(join(dataDir, "worker", "assignments.json"))) !== undefined;
}
