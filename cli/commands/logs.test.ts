// `skep logs` takes and prints the names of tasks that `skep ps` shows.
import { expect, test } from "vitest";

import { NodeAgents } from "../../test/node-agents.js";
import { ScriptedLogs } from "../../test/scripted-logs.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const FILE = `
services:
  web: { image: web, deploy: { replicas: 2 } }
  worker: { image: crash, deploy: { restart_policy: { delay: 1h } } }
  migrate: { image: once, deploy: { mode: replicated-job, replicas: 2 } }
`;

test("logs shows one replica, also if it has completed or waits for its restart", async () => {
  await using nodes = await NodeAgents.start();
  await using swarm = await SimulatedSwarm.start({ logStreams: nodes.logStreams });
  await swarm.deploy(FILE, "-d");
  await swarm.clock.advance(5_000);
  const state = swarm.api.store.committed;
  const logs = new ScriptedLogs();
  for (const { id } of state.nodes()) await nodes.serveLogs(id, logs);
  for (const { id, slot, status } of state.tasks()) logs.write(id, `${slot} ${status.state}`);

  const { stdout } = await swarm.skep("logs -p shop web.2 migrate.1 worker.1");
  expect(stdout.replaceAll(/@\w+ +/g, " ")).toBe(
    "web.2 | 2 running\nmigrate.1 | 1 complete\nworker.1 | 1 failed\n",
  );
});
