/** Creates a repository, and adds and removes the keys with which nodes open it. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { Random } from "../../../../shared/ports/random.js";
import { CommandFailedError } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import { parseList } from "./core/snapshots.js";
import { newNodeKey } from "./repository.js";
import { type Restic, rethrowUnlessStatus, STATUS } from "./restic.js";

/** `init` has no exit status for an existing repository, and its message depends on the storage. */
const EXISTS = /already (?:exists|initialized)/;
const OPEN = ["cat", "config", "--no-lock"];
const NEW_KEY_FILE = "/dev/shm/new";
/** Every release has given the nodes' keys these names. */
const OWNER = { userName: "skep", hostName: "nodes" };

interface ListedKey {
  readonly id?: unknown;
  /** The password of the listing opens it. */
  readonly current?: unknown;
  readonly userName?: unknown;
  readonly hostName?: unknown;
}

/** Only `init` creates a missing bucket: every other command would wait for it. */
export async function createIfMissing(restic: Restic): Promise<void> {
  try {
    await restic.runBriefly(["init"], restic.repository.password);
  } catch (error) {
    if (!(error instanceof CommandFailedError && EXISTS.test(error.message))) throw error;
  }
}

/**
 * A key that does not open the repository is never added to it, because it may have been removed after a leak.
 * @returns the password of a key of the nodes that opens the repository: the present one, or a new one
 */
export async function provideNodeKey(restic: Restic, random: Random): Promise<string> {
  const { nodeKey, password } = restic.repository;
  await restic.runBriefly(OPEN, password);
  try {
    await restic.runBriefly(OPEN, nodeKey);
    return nodeKey;
  } catch (error) {
    rethrowUnlessStatus(error, STATUS.wrongPassword);
  }
  const newKey = newNodeKey(random);
  await restic.writeFile(NEW_KEY_FILE, [Buffer.from(newKey)]);
  const names = [`--user=${OWNER.userName}`, `--host=${OWNER.hostName}`];
  const flags = ["--retry-lock=30s", `--new-password-file=${NEW_KEY_FILE}`];
  await restic.runBriefly(["key", "add", ...names, ...flags], password);
  return newKey;
}

/**
 * Removes every key of the nodes but the present one.
 * @returns the number of keys that stay and are neither that key nor the key of the user's password
 */
export async function removeFormerNodeKeys(restic: Restic): Promise<number> {
  const { nodeKey, password } = restic.repository;
  const ofUser = (await listKeys(restic, password)).find(({ current }) => current === true);
  const keys = await listKeys(restic, nodeKey);
  if (ofUser === undefined || !keys.some(({ current }) => current === true))
    throw new FailedPreconditionError("restic has not named the keys in use: check its image");
  const others = keys.filter(({ current, id }) => current !== true && id !== ofUser.id);
  const former = others.filter(
    ({ hostName, userName }) => userName === OWNER.userName && hostName === OWNER.hostName,
  );
  for (const { id } of former) await restic.removeKey(String(id));
  return others.length - former.length;
}

async function listKeys(restic: Restic, password: string): Promise<readonly ListedKey[]> {
  const json = await restic.runBriefly(["key", "list", "--json", "--no-lock"], password);
  return (parseList(json) as readonly (ListedKey | null)[]).filter((key) => key !== null);
}
