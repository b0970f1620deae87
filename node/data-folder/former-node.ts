/**
 * Remembers the node id of a host that the cluster removed, so that `docker info` can report the
 * removal. The host can join again; `swarm leave` deletes the file.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";

import { readFileIfExists, replaceFile } from "../../shared/durable-file.js";
import type { Logger } from "../../shared/ports/logger.js";
import { decodeStored, encodeStored } from "../../shared/stored-format.js";

const FormerNode = Type.Object({ nodeId: Type.String() });
export type FormerNode = Static<typeof FormerNode>;

const FILE = "former-member.json";

/** Returns undefined if the file is missing or unreadable. It is only used for `docker info`. */
export async function readFormerNode(
  dataDir: string,
  logger: Logger,
): Promise<FormerNode | undefined> {
  const path = join(dataDir, FILE);
  const text = await readFileIfExists(path);
  if (text === undefined) return undefined;
  try {
    return Value.Decode(FormerNode, decodeStored(path, text));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    logger.warn({ path, reason }, "ignoring the record of the former node");
    return undefined;
  }
}

export async function writeFormerNode(dataDir: string, former: FormerNode): Promise<void> {
  await replaceFile(join(dataDir, FILE), encodeStored(former), "durable");
}

export async function removeFormerNode(dataDir: string): Promise<void> {
  await rm(join(dataDir, FILE), { force: true });
}
