/**
 * What a power failure can leave of each file in the data folder: the daemon starts, or its error
 * names the file and the remedy. The logs of managers have tests of their own.
 */
import { cp, mkdir, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { createHost, temporaryFolder } from "../../test/test-host.js";

/** The data folder of a node that was the only manager, with a task. */
async function usedFolder(): Promise<string> {
  const dataDir = join(await temporaryFolder(), "data");
  const host = createHost(dataDir);
  await host.init({});
  const { clusterId, nodeId } = host.node!.identity.node;
  await host.close();
  const task = join(dataDir, "tasks", `${clusterId}.${nodeId}`, "task1");
  await mkdir(task, { recursive: true });
  await writeFile(join(task, "task.json"), '{"plan":{}}');
  return dataDir;
}

async function damage(path: string, kind: "empty" | "half" | "missing"): Promise<void> {
  if (kind === "missing") await rm(path);
  else await truncate(path, kind === "empty" ? 0 : Math.floor((await readFile(path)).length / 2));
}

const NEW_SETTINGS = /member\.json is (damaged|missing)\. .* write a new one .* echo '/;
const JOIN_AGAIN =
  /identity is damaged: .*\.pem (contains|is) .* Restore the file .* move the data directory away/;

test.each([
  ["member.json", NEW_SETTINGS],
  ["certificates/node.pem", JOIN_AGAIN],
  ["certificates/root.pem", JOIN_AGAIN],
  ["worker/assignments.json", undefined],
  ["tasks/*/task1/task.json", undefined],
])("an empty, incomplete or missing %s", async (file, refusal) => {
  const dataDir = await usedFolder();
  const [tasks = ""] = await readdir(join(dataDir, "tasks"));
  for (const kind of ["empty", "half", "missing"] as const) {
    const copy = `${dataDir}-${kind}`;
    await cp(dataDir, copy, { recursive: true });
    await damage(join(copy, file.replace("*", tasks)), kind);
    const host = createHost(copy);
    if (refusal === undefined) {
      await host.resume();
      expect(host.status().state).toBe("active");
      await host.node?.firstSession;
      await host.close();
    } else {
      await expect(host.resume()).rejects.toThrow(refusal);
    }
  }
});

test("settings written as the error advises restore the node", async () => {
  const dataDir = await usedFolder();
  await writeFile(join(dataDir, "member.json"), '{"engine":"process"}\n');
  const host = createHost(dataDir);
  await host.resume();
  expect(host.status()).toMatchObject({ state: "active", role: "manager" });
  expect(host.node?.manager?.store.committed.nodes()).toHaveLength(1);
});

test("the only manager does not continue with an empty cluster", async () => {
  const dataDir = await usedFolder();
  await rm(join(dataDir, "manager", "log"), { recursive: true });
  await expect(createHost(dataDir).resume()).rejects.toThrow(
    /state of the cluster is missing from .*manager, .* use swarm restore/,
  );
});
