/**
 * A file that an operator provides, or a folder that all hosts share:
 *
 * ```
 *   new-cluster     created by the operator: one cluster may be created
 *   founder-ID      the same file, renamed by the host that creates it
 *   manager.yaml    join documents, written by the leader
 *   worker.yaml
 * ```
 *
 * The path may appear later, when the folder is mounted. Without `new-cluster`, a folder whose mount
 * failed would look like one without a cluster, and each host would create its own.
 */
import { readdir, readFile, rename, stat } from "node:fs/promises";
import { join } from "node:path";

import { replaceFile, syncFolder } from "../../../shared/durable-file.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeRole } from "../../../shared/model/node.js";
import type { JoinSource } from "./join-source.js";

const PERMISSION_FILE = "new-cluster";
const CLAIM_PREFIX = "founder-";

export class PathSource implements JoinSource {
  readonly name: string;

  constructor(path: string) {
    this.name = path;
  }

  async read(role: NodeRole): Promise<Uint8Array | undefined> {
    const path = (await this.isWritable()) ? join(this.name, `${role}.yaml`) : this.name;
    return await ifExists(readFile(path));
  }

  async isWritable(): Promise<boolean> {
    return (await ifExists(stat(this.name)))?.isDirectory() ?? false;
  }

  async claim(id: string): Promise<string | undefined> {
    const before = await this.#claimant();
    if (before !== undefined) return before;
    // If several hosts try to rename the file, only one succeeds, because the others no longer find
    // it.
    const renamed = rename(join(this.name, PERMISSION_FILE), join(this.name, CLAIM_PREFIX + id));
    await ifExists(renamed);
    await ifExists(syncFolder(this.name));
    return await this.#claimant();
  }

  async write(role: NodeRole, document: string): Promise<void> {
    await ifExists(replaceFile(join(this.name, `${role}.yaml`), document, "durable"));
  }

  async #claimant(): Promise<string | undefined> {
    const names = (await ifExists(readdir(this.name))) ?? [];
    return names.find((name) => name.startsWith(CLAIM_PREFIX))?.slice(CLAIM_PREFIX.length);
  }
}

/** @returns undefined if the file does not exist. @throws UnavailableError */
async function ifExists<Result>(access: Promise<Result>): Promise<Result | undefined> {
  try {
    return await access;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT") return undefined;
    throw new UnavailableError(message, { cause });
  }
}
