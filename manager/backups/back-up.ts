/**
 * Takes backups, and removes old ones. restic only ever reads a finished dump or a finished copy, so it
 * cannot store a part of one as a good snapshot.
 */
import { Limiter } from "../../shared/async/limiter.js";
import { encryptStream } from "../../shared/encryption/encrypted-stream.js";
import { keyOfPassphrase, newScryptParameters } from "../../shared/encryption/passphrase-key.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { type BackupSnapshot, CLUSTER_BACKUP } from "../../shared/model/backup.js";
import type { NodeId } from "../../shared/model/ids.js";
import { nodeForRepository } from "./core/choose-node.js";
import { nodeOfVolume, type OwnedPolicy, policyOf } from "./core/policies.js";
import { shellCommand } from "./core/shell-command.js";
import { CONTENT_PATHS, withSnapshots } from "./core/snapshots.js";
import { dumpContainer } from "./dump-container.js";
import { stream } from "./helper-services.js";
import { type Operation, putRecord, released } from "./operation.js";
import { repositoryOf, type Restic, withRestic } from "./restic.js";

/** All volumes may have the same schedule, and restic uses every core of its node. */
const BACKUPS_AT_ONCE = 4;

/** The backups of one term. Removing old ones locks the repository, so the last to finish does it for all. */
export class Backups {
  readonly #limiter = new Limiter(BACKUPS_AT_ONCE);
  readonly #unforgotten = new Map<string, readonly string[]>();
  #uploads = 0;

  /** @returns the message of the result */
  async take(operation: Operation, owned: OwnedPolicy): Promise<string> {
    return await this.#limiter.run(() => this.#take(operation, owned), operation.signal);
  }

  async #take(operation: Operation, { policy }: OwnedPolicy): Promise<string> {
    const { view, volume } = operation;
    const { dump, keep, stopMs } = policy;
    const node = volume === CLUSTER_BACKUP ? nodeForRepository(view) : nodeOfVolume(view, volume);
    const nodeId = node.id;
    await operation.useNode(node);
    await operation.step("opening the repository");
    const hasDump = dump !== undefined;
    if (volume === CLUSTER_BACKUP || hasDump) {
      return await withRestic(operation, { nodeId }, async (restic) => {
        await restic.recordSnapshots();
        if (hasDump) await writeDump(operation, restic, nodeId);
        else await writeState(operation, restic);
        return await this.#upload(operation, restic, hasDump ? "dump" : "state", keep);
      });
    }
    const name = stopMs === undefined ? volume : await copyWhileStopped(operation, nodeId, stopMs);
    return await withRestic(
      operation,
      { nodeId, volume: { name, access: "read" } },
      async (restic) => {
        if (stopMs === undefined) await restic.recordSnapshots();
        return await this.#upload(operation, restic, "files", keep);
      },
    );
  }

  async #upload(
    operation: Operation,
    restic: Restic,
    content: BackupSnapshot["content"],
    keep: readonly string[],
  ): Promise<string> {
    await operation.step("uploading");
    this.#uploads++;
    const id = await restic.backUp(content).finally(() => this.#uploads--);
    this.#unforgotten.set(operation.volume, keep);
    const rules = new Map(this.#uploads === 0 ? this.#unforgotten : []);
    let warning = "";
    try {
      for (const volume of rules.keys()) this.#unforgotten.delete(volume);
      if (rules.size > 0) await operation.step("removing old backups");
      if (rules.size > 0) await restic.forget(rules);
    } catch (error) {
      if (!(error instanceof ClusterError) || operation.signal.aborted) throw error;
      warning = `; old backups stay until the next one: ${error.message}`;
    }
    const snapshots = await restic.snapshots();
    await operation.update((record, tx) => {
      // One that has a run reads the repository itself, and may know a newer backup.
      const others = [...rules.keys()].flatMap((volume) => tx.view.backup(volume) ?? []);
      for (const other of others) if (!other.run) putRecord(tx, withSnapshots(other, snapshots));
      return withSnapshots(record, snapshots);
    });
    return `backup ${id} is stored${warning}`;
  }
}

async function writeState(operation: Operation, restic: Restic): Promise<void> {
  const { random, state } = operation.options;
  const scrypt = newScryptParameters(random);
  const key = await keyOfPassphrase(repositoryOf(operation).password, scrypt);
  await restic.writeFile(CONTENT_PATHS.state, encryptStream(state(), key, random, scrypt));
}

async function writeDump(operation: Operation, restic: Restic, nodeId: NodeId): Promise<void> {
  await operation.step("dumping");
  // The command and the task come from the same state: the service may have changed while the backup waited.
  const { view, volume } = operation;
  const { policy, service } = policyOf(view, volume) ?? {};
  const dump = policy?.dump;
  if (dump === undefined || service === undefined)
    throw new FailedPreconditionError("its dump command was removed");
  const container = dumpContainer(view, service, volume, nodeId);
  const output = stream(operation, container, { title: "the dump", command: shellCommand(dump) });
  if ((await restic.writeFile(CONTENT_PATHS.dump, output)) === 0)
    throw new FailedPreconditionError(
      "the dump is empty: its command must write to the standard output",
    );
}

/** The services wait for a copy on their own disk, and not for the upload. @returns the copy */
async function copyWhileStopped(
  operation: Operation,
  nodeId: NodeId,
  limitMs: number,
): Promise<string> {
  await withRestic(operation, { nodeId }, (restic) => restic.recordSnapshots());
  const name = operation.nameOf("copy");
  await operation.within(
    limitMs,
    "stopping the services and copying the volume",
    async (limited) => {
      await limited.stopServices();
      await limited.step("copying the volume", { nodeId, name });
      await limited.copyVolume(nodeId, operation.volume, { name, slot: "", restoredAt: "" });
    },
  );
  await operation.update((record) => ({ ...record, run: released(record.run, "uploading") }));
  return name;
}
