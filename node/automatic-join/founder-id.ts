/**
 * The name under which this host claims the creation of a cluster. It is stored, so that a host that
 * crashed continues, and random, because copies of an image share their hostname and machine id.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { readFileIfExists, replaceFile } from "../../shared/durable-file.js";
import { newId } from "../../shared/model/ids.js";
import type { Random } from "../../shared/ports/random.js";

const FILE = "founder-id";

export async function founderId(
  dataDir: string,
  { hostname, random }: { readonly hostname: string; readonly random: Random },
): Promise<string> {
  const path = join(dataDir, FILE);
  const stored = await readFileIfExists(path);
  if (stored !== undefined && stored !== "") return stored;
  const id = `${hostname.replaceAll(/[^\w.-]/g, "-")}-${newId(random)}`;
  await replaceFile(path, id, "durable");
  return id;
}

/**
 * Call this once the host is in a cluster that others can join, so that it never creates a second
 * one.
 */
export async function removeFounderId(dataDir: string): Promise<void> {
  await rm(join(dataDir, FILE), { force: true });
}
