/** What the daemon tells `skep swarm restore` about a backup before the user agrees. */
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { nodeHostname } from "../../../../shared/model/node.js";
import { ApiFixture } from "../../../../test/setup/api-fixture.js";
import { runSkep } from "../../../../test/setup/run-skep.js";
import { NO_MEMBERS } from "../../../raft/core/membership.js";
import { encodeSnapshot } from "../../../raft/snapshots/snapshot-stream.js";

test("the plan of a restore has the hosts of the backup, and the time of its last change", async () => {
  await using api = await ApiFixture.start();
  const { socketPath, store } = api;
  const file = join(dirname(socketPath), "backup");
  await writeFile(file, encodeSnapshot({ ...store.snapshot(), membership: NO_MEMBERS }));
  const [node] = store.committed.nodes();
  const time = new Date(node!.updatedAtMs).toISOString().slice(0, "2026-01-31T10:00".length);

  const answers = { "Restore this backup? [y/N] (shown)": "n" };
  const { stderr, stdout } = await runSkep(["swarm", "restore", file], { answers, socketPath });
  expect(stderr).toBe("Nothing was changed.\n");
  expect(stdout).toContain(`The last change in this backup is from ${time}`);
  expect(stdout).toContain(`It knows these hosts: ${nodeHostname(node!)}`);
});
