/**
 * Keeps the ledger in two files. A new moment goes into the durable file. Ages and shared snapshots change all the
 * time, and may be lost, so they go into a second file without `fsync`. The file with the higher version counts.
 */
import { join } from "node:path";

import { Limiter } from "../../../shared/async/limiter.js";
import { readReplaceableJson, replaceFile } from "../../../shared/durable-file.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { checkStoredFormat, encodeStored } from "../../../shared/stored-format.js";
import { EMPTY_LEDGER, type Ledger } from "./core/ledger.js";

/** See `replaceFile`. Each has its own file. */
export type Safety = "durable" | "soon";

export interface LedgerFile extends Ledger {
  readonly version: number;
}

export interface LedgerFiles {
  /**
   * @returns undefined if the file is missing or incomplete
   * @throws FailedPreconditionError it has a later format
   */
  read(safety: Safety): Promise<LedgerFile | undefined>;
  write(safety: Safety, content: LedgerFile): Promise<void>;
}

export function ledgerFiles(folder: string, logger: Logger): LedgerFiles {
  const paths = {
    durable: join(folder, "moments.json"),
    soon: join(folder, "recent-moments.json"),
  };
  return {
    read: async (safety) => {
      const content = await readReplaceableJson<LedgerFile>(paths[safety], logger);
      checkStoredFormat(paths[safety], content);
      return content;
    },
    write: (safety, content) => replaceFile(paths[safety], encodeStored(content), safety),
  };
}

type Change = (ledger: Ledger) => Ledger;

export class LedgerStore {
  readonly #files: LedgerFiles;
  readonly #writes = new Limiter(1);
  #current = EMPTY_LEDGER;
  #written = EMPTY_LEDGER;
  #version = 0;

  constructor(files: LedgerFiles) {
    this.#files = files;
  }

  /** Its moments are durable, except for their ages. */
  get current(): Ledger {
    return this.#current;
  }

  async load(): Promise<void> {
    for (const safety of ["durable", "soon"] as const) {
      const file = await this.#files.read(safety);
      if (file === undefined || file.version <= this.#version) continue;
      this.#version = file.version;
      this.#current = { moments: file.moments, kept: file.kept };
      this.#written = this.#current;
    }
  }

  /** Makes a change that a crash may undo. The next `flush` writes it. */
  note(change: Change): void {
    this.#current = change(this.#current);
  }

  /**
   * Makes a change that shows only once it is durable.
   * @param check is called after all earlier changes, and throws to refuse this one
   * @throws FailedPreconditionError the file cannot be written
   */
  save(change: Change, check?: () => void): Promise<void> {
    return this.#writes.run(async () => {
      check?.();
      const before = this.#current;
      const changed = change(before);
      await this.#write("durable", changed);
      // Other changes may have been noted meanwhile.
      this.#current = this.#current === before ? changed : change(this.#current);
    });
  }

  /** @throws FailedPreconditionError the file cannot be written */
  flush(): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#current !== this.#written) await this.#write("soon", this.#current);
    });
  }

  async #write(safety: Safety, ledger: Ledger): Promise<void> {
    try {
      await this.#files.write(safety, { ...ledger, version: ++this.#version });
      this.#written = ledger;
    } catch (cause) {
      const reason = `cannot store the list of the standbys' snapshots: ${(cause as Error).message}`;
      throw new FailedPreconditionError(reason, { cause });
    }
  }
}
