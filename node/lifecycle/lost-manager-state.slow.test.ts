/**
 * Managers whose `manager/` folder, or the log in it, was moved away, as the errors about damage
 * advise.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { RELAXED } from "../../test/e2e/failure-detection.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, joinRequest, temporaryFolder } from "../../test/test-host.js";
import { managerFolder } from "../data-folder/manager-folder.js";

test.each([
  ["folder", "", 0],
  // The first manager has no other one in its settings: it says what to do instead.
  ["log", "log", 1],
])("each of three managers without its %s gets the state again", async (_lost, path, from) => {
  const folder = await temporaryFolder();
  const names = ["a", "b", "c"];
  const hosts = names.map((hostname) => createHost(join(folder, hostname), { hostname }));
  const [first, ...others] = hosts;
  await first!.init(RELAXED);
  for (const other of others) await other.join(joinRequest(first!, "manager"));
  // The list of managers that a host has stored may begin with the host itself.
  for (const [index, hostname] of [...names.entries()].slice(from)) {
    const { nodeId } = hosts[index]!.status();
    const former = hosts[index]!.node!.manager!.raftStatus().memberId;
    await hosts[index]!.close();
    const dataDir = join(folder, hostname);
    await rm(join(managerFolder(dataDir), path), { recursive: true });
    const host = createHost(dataDir, { hostname });
    hosts[index] = host;
    await host.resume();
    await waitFor(() => expect(host.node?.manager).toBeDefined());
    expect(host.status().nodeId).toBe(nodeId);
    // The next one needs a quorum without it: its former member is gone, and it votes.
    await waitFor(() => {
      const members = host.node?.manager?.raftStatus().members ?? [];
      expect(members.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
      expect(members.map(({ memberId }) => memberId)).not.toContain(former);
    });
  }
});
