/** The keys of a stack's backups. They are only in Parameter Store, where they outlast the stack. */
import {
  createKey,
  decodeKeyFile,
  encodeKeyFile,
  type EncryptionKey,
} from "../../../shared/encryption/encryption-key.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Random } from "../../../shared/ports/random.js";
import type { ParameterStore } from "./parameter-store.js";

export class BackupKeys {
  /** The name of the parameter. */
  readonly name: string;
  readonly #parameters: ParameterStore;

  constructor(parameters: ParameterStore, name: string) {
    this.name = name;
    this.#parameters = parameters;
  }

  /** Call it before a backup, which would be worthless without a stored key. */
  async createUnlessExists(random: Random): Promise<void> {
    if ((await this.#parameters.read(this.name)) === undefined)
      await this.#parameters.createUnlessExists(this.name, encodeKeyFile([createKey(random)]));
  }

  /**
   * Returns the keys, oldest first.
   * @throws FailedPreconditionError if there is none
   */
  async all(): Promise<readonly [EncryptionKey, ...EncryptionKey[]]> {
    const stored = await this.#parameters.read(this.name);
    const [first, ...rest] = stored === undefined ? [] : decodeKeyFile(this.name, stored.value);
    if (first !== undefined) return [first, ...rest];
    throw new FailedPreconditionError(
      `the parameter ${this.name} with the backups' key is missing`,
    );
  }

  /** The password of the repository is the first key, as the parameter shows it. */
  async password(): Promise<string> {
    const [{ secret }] = await this.all();
    return Buffer.from(secret).toString("base64");
  }
}
