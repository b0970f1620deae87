/** Autolock on hosts in this process: what is on their disks, and what a restart needs. */
import { cp, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { createUnlockKey } from "../../shared/encryption/unlock-key.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";

const OTHER_KEY = createUnlockKey(systemRandom());

const clusterOf = (host: NodeLifecycle) => host.node!.manager!.store.committed.cluster()!;

/** Texts that give access to the cluster, and the private key of the node. */
function secretsOf(...hosts: readonly NodeLifecycle[]): string[] {
  const { authority, joinTokens, unlockKey } = clusterOf(hosts[0]!);
  const keys = [authority.keyPem, ...hosts.map(({ node }) => node!.identity.current.keyPem)];
  const lines = keys.map((pem) => pem.split("\n")[1]!);
  const tokens = [joinTokens.worker, joinTokens.manager].map((token) => token.split("-").at(-1)!);
  return [...lines, ...tokens, ...(unlockKey === undefined ? [] : [unlockKey])];
}

async function readableIn(folder: string, secrets: readonly string[]): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((e) => join(e.parentPath, e.name));
  // The hosts run meanwhile: a file may have been replaced.
  const texts = await Promise.all(paths.map((path) => readFile(path, "latin1").catch(() => "")));
  return paths.filter((_, i) => secrets.some((secret) => texts[i]!.includes(secret)));
}

/** Turns autolock on or off, or replaces its key. */
async function setAutolock(
  host: NodeLifecycle,
  unlockKey: string | undefined,
  shown: "seen" | "unseen" = "seen",
): Promise<void> {
  const { store } = host.node!.manager!;
  await store.update((tx) => {
    const { spec } = tx.view.cluster()!;
    const EncryptionConfig = { AutoLockManagers: unlockKey !== undefined };
    const key = unlockKey === undefined ? {} : { unlockKey, unlockKeyUnseen: shown === "unseen" };
    tx.apply({ kind: "update-cluster", spec: { ...spec, EncryptionConfig }, ...key });
  });
  await host.node!.manager!.followUnlockKey();
}

/** As the API does after it has sent the key to a client. */
async function showKey(host: NodeLifecycle): Promise<void> {
  host.node!.manager!.confirmUnlockKey(clusterOf(host).unlockKey!);
  await host.node!.manager!.followUnlockKey();
}

test("a locked manager restarts locked, and only the right key unlocks it", async () => {
  const dataDir = await temporaryFolder();
  const first = createHost(dataDir);
  await first.init({ AutoLockManagers: true });
  await showKey(first);
  const { id, spec, unlockKey = "" } = clusterOf(first);
  expect(spec.EncryptionConfig).toEqual({ AutoLockManagers: true });
  expect(await readableIn(dataDir, secretsOf(first))).toEqual([]);
  await first.close();

  const second = createHost(dataDir);
  await second.resume();
  expect(second.status()).toMatchObject({ state: "locked", role: "none" });
  expect([second.node?.manager, second.node?.worker === undefined]).toEqual([undefined, false]);
  await expect(second.unlock("hunter2")).rejects.toThrow("invalid key string");
  await expect(second.unlock(OTHER_KEY)).rejects.toThrow(
    "swarm could not be unlocked: invalid key provided",
  );
  await expect(second.init({ ForceNewCluster: true })).rejects.toThrow("needs to be unlocked");
  await expect(second.leave({ forced: false })).rejects.toThrow("Please unlock it first or use");
  await second.unlock(unlockKey);
  expect(second.status()).toMatchObject({ state: "active", role: "manager" });
  expect(clusterOf(second).id).toBe(id);
  await expect(second.unlock(unlockKey)).rejects.toThrow("swarm is not locked");
  expect(await readableIn(dataDir, secretsOf(second))).toEqual([]);
});

test("autolock replaces what was written before, and leaves no trace of its own when turned off", async () => {
  const dataDir = await temporaryFolder();
  const host = createHost(dataDir);
  await host.init({});
  expect((await readableIn(dataDir, secretsOf(host))).length).toBeGreaterThan(1);
  await setAutolock(host, OTHER_KEY);
  expect(await readableIn(dataDir, secretsOf(host))).toEqual([]);
  await setAutolock(host, undefined);
  await host.close();
  const again = createHost(dataDir);
  await again.resume();
  expect(again.status()).toMatchObject({ state: "active", role: "manager" });
});

test("a locked host can leave by force", async () => {
  const dataDir = await temporaryFolder();
  const first = createHost(dataDir);
  await first.init({ AutoLockManagers: true });
  await showKey(first);
  await first.close();
  const second = createHost(dataDir);
  await second.resume();
  await second.leave({ forced: true });
  expect(second.status().state).toBe("inactive");
  expect(await readdir(dataDir)).toEqual([]);
});

test("a private key that was restored from an unlocked copy does not unlock the log", async () => {
  const dataDir = join(await temporaryFolder(), "data");
  const first = createHost(dataDir);
  await first.init({});
  const identity = await readFile(join(dataDir, "certificates", "node.pem"));
  await setAutolock(first, OTHER_KEY);
  await first.close();
  await writeFile(join(dataDir, "certificates", "node.pem"), identity);
  const second = createHost(dataDir);
  await second.resume();
  expect(second.status().state).toBe("locked");
  await second.unlock(OTHER_KEY);
  expect(second.status().state).toBe("active");
  expect(await readableIn(dataDir, secretsOf(second))).toEqual([]);
});

test("new and promoted managers lock their files before they write secrets", async () => {
  const folder = await temporaryFolder();
  const [first, joining, promoted] = ["a", "b", "c"].map((name) =>
    createHost(join(folder, name), { hostname: name }),
  ) as [NodeLifecycle, NodeLifecycle, NodeLifecycle];
  await first.init({ ...RELAXED, AutoLockManagers: true });
  await showKey(first);
  await promoted.join(joinRequest(first, "worker"));
  await joining.join(joinRequest(first, "manager"));
  const nodeId = promoted.node!.identity.node.nodeId;
  await waitFor(async () => {
    await first.node!.manager!.store.update((tx) => {
      const spec = { ...tx.view.node(nodeId)!.spec, Role: "manager" } as const;
      tx.apply({ kind: "update-node", nodeId, spec });
    });
  });
  await waitFor(() => expect(clusterOf(promoted).id).toBe(clusterOf(first).id));
  expect(await readableIn(folder, secretsOf(first, joining, promoted))).toEqual([]);
  // At the first moment, too: the private key is only ever stored locked.
  expect(joining.node!.identity.unlockKeys).toEqual([clusterOf(first).unlockKey]);
});

test("a restored backup is locked with the key that the swarm had", async () => {
  const folder = await temporaryFolder();
  const first = createHost(join(folder, "first"));
  await first.init({ AutoLockManagers: true });
  await showKey(first);
  const { content, hasSecrets } = first.node!.manager!.backup();
  expect(hasSecrets).toBe(true);
  const fresh = createHost(join(folder, "fresh"));
  await fresh.restore(content, {});
  const { unlockKey = "" } = clusterOf(fresh);
  expect(unlockKey).toBe(clusterOf(first).unlockKey);
  expect(await readableIn(folder, secretsOf(fresh))).toEqual([]);
  await fresh.close();
  await cp(join(folder, "fresh"), join(folder, "moved"), { recursive: true });
  const moved = createHost(join(folder, "moved"));
  await moved.resume();
  expect(moved.status().state).toBe("locked");
  await moved.unlock(unlockKey);
  await moved.init({ ForceNewCluster: true });
  expect(await readableIn(folder, secretsOf(moved))).toEqual([]);
});

/** Restarts the host of this folder, and unlocks it with the key if it is locked. */
async function stateAfterRestart(dataDir: string, unlockKey?: string): Promise<string> {
  const host = createHost(dataDir);
  await host.resume();
  if (unlockKey !== undefined) await host.unlock(unlockKey).catch(() => undefined);
  const { state } = host.status();
  await host.close();
  return state;
}

test("a new swarm needs no key before that has been shown", async () => {
  const dataDir = await temporaryFolder();
  const first = createHost(dataDir);
  await first.init({ AutoLockManagers: true });
  await first.close();
  const second = createHost(dataDir);
  await second.resume();
  expect(second.status().state).toBe("active");
  await showKey(second);
  expect(await readableIn(dataDir, secretsOf(second))).toEqual([]);
  await second.close();
  expect(await stateAfterRestart(dataDir)).toBe("locked");
});

test("the last key that was shown opens a manager until a later one is shown", async () => {
  const [second = "", third = ""] = [1, 2].map(() => createUnlockKey(systemRandom()));
  const dataDir = await temporaryFolder();
  const host = createHost(dataDir);
  await host.init({});
  await setAutolock(host, OTHER_KEY);
  await setAutolock(host, second, "unseen");
  await setAutolock(host, third, "unseen");
  expect(await readableIn(dataDir, [...secretsOf(host), second])).toEqual([]);
  await host.close();
  expect(await stateAfterRestart(dataDir)).toBe("locked");
  for (const key of [OTHER_KEY, third])
    expect(await stateAfterRestart(dataDir, key)).toBe("active");

  const again = createHost(dataDir);
  await again.resume();
  await again.unlock(OTHER_KEY);
  const { version } = clusterOf(again);
  await showKey(again);
  expect(clusterOf(again).version).toBe(version);
  await again.close();
  expect(await stateAfterRestart(dataDir, OTHER_KEY)).toBe("locked");
  expect(await stateAfterRestart(dataDir, third)).toBe("active");
});
