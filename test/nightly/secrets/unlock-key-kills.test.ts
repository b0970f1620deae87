/** `skepd` is killed while its unlock key changes: the last key that the user saw opens it. */
import { expect, test } from "vitest";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import { swarmOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";

/** A change takes some tens of milliseconds. */
const DELAYS_MS = [0, 6, 12, 24, 48];

async function change(skepd: SkepdProcess, AutoLockManagers: boolean, query = ""): Promise<void> {
  const { Spec, Version } = await skepd.request<Swarm>("/swarm");
  const body = { ...Spec, EncryptionConfig: { AutoLockManagers } };
  await skepd.request(`/swarm/update?version=${Version.Index}${query}`, body);
}

async function fetchKey(skepd: SkepdProcess): Promise<string> {
  return (await skepd.request<{ UnlockKey: string }>("/swarm/unlockkey")).UnlockKey;
}

async function restartWith(skepd: SkepdProcess, UnlockKey: string | undefined): Promise<string> {
  await skepd.killAndStart();
  if (UnlockKey !== undefined) await skepd.call({ path: "/swarm/unlock", body: { UnlockKey } });
  return (await swarmOf(skepd)).LocalNodeState;
}

test.each([
  ["autolock is turned on", ""],
  ["the key is rotated", "&rotateManagerUnlockKey=true"],
])("while %s", { timeout: 600_000 }, async (_, query) => {
  await using skepd = await SkepdProcess.init({ engine: "process" });
  const showKey = (): Promise<string> => skepd.skep.output(["swarm", "unlock-key", "--quiet"]);
  const prepare = async (): Promise<string | undefined> => {
    await change(skepd, query !== "");
    return query === "" ? undefined : await showKey();
  };

  for (const delayMs of DELAYS_MS) {
    let held = await prepare();
    const changing = change(skepd, true, query)
      .then(async () => (held = await fetchKey(skepd)))
      .catch(() => undefined);
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    await Promise.all([skepd.kill(), changing]);
    expect(await restartWith(skepd, held), `after ${delayMs} ms`).toBe("active");
  }

  const former = await prepare();
  await change(skepd, true, query);
  expect(await restartWith(skepd, former)).toBe("active");
  expect((await skepd.skep.run(["info"])).stderr).toContain("until it has been shown");
  const shown = await showKey();
  expect(await restartWith(skepd, former)).toBe("locked");
  expect(await restartWith(skepd, shown)).toBe("active");
});
