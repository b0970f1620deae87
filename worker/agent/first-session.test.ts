/** What a node that has just joined says in its first hello. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { silentLogger as logger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { DispatcherStub } from "../../test/dispatcher-stub.js";
import { testCluster } from "../../test/identities.js";
import { patientClock as clock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { ProcessEngine } from "../engine/process/process-engine.js";
import { Agent } from "./agent.js";
import { dispatcherConnector, reachHost } from "./dispatcher-client.js";
import { TaskDb } from "./task-db.js";

test("a new node waits for a slow engine, so that it registers as ready", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skep-agent-"));
  const cluster = await testCluster();
  const fence = { epoch: 1, term: 1, sequence: 1 };
  const manager = await DispatcherStub.serve((await cluster.certify("manager")).identity, {
    fence,
  });
  const { identity, nodeId } = await cluster.certify("worker");
  const host = { clusterId: cluster.clusterId, nodeId, hostname: "host-a" };
  const engine = new ProcessEngine({ identity: host, root: join(folder, "tasks"), clock });
  const description = await engine.describe();
  const stop = new AbortController();
  vi.spyOn(engine, "describe").mockImplementationOnce(async () => {
    await clock.sleep(1_300, stop.signal);
    return description;
  });
  const running = new Agent({
    ...{ engine, clock, logger, hostname: host.hostname, managers: [manager.address] },
    connect: dispatcherConnector({ kind: "member", identity }, clock),
    checkReachable: reachHost,
    storage: new TaskDb({ folder: join(folder, "agent"), clock, logger }),
    random: seededRandom("agent"),
  }).run(stop);
  onTestFinished(async () => {
    stop.abort(new Error("the daemon is stopped"));
    await running;
    manager.close();
    await rm(folder, { recursive: true, force: true });
  });
  await waitFor(() => expect(manager.connected).toBe(true));
  expect(manager.hellos[0]?.engine).toEqual({ kind: "answers" });
});
