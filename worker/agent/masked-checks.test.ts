// Viewers read why a task is not ready, so the reason has no password of the check or of the task.
import { expect, onTestFinished, test } from "vitest";

import { EngineClient } from "../../shared/engine/engine-client.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { sampleTask } from "../../test/samples/objects.js";
import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { sampleSecret } from "../../test/store/samples.js";
import { commandEnded } from "../engine/core/probe-failure.js";
import { containerProber } from "../engine/docker/container-prober.js";
import type { Engine } from "../engine/engine.js";
import { startChecks } from "./task-checks.js";

const SECRET = sampleSecret("pw");
const QUOTED = "ping hunter4 hunter5 hunter2";
const MASKED = "ping ${DB_PASSWORD} (hidden) (hidden)";

/**
 * The readiness of a running task after its check has failed once.
 * @param secrets those that the agent knows
 */
function readinessWith(
  prober: NonNullable<Engine["prober"]>,
  secrets = [SECRET],
): Promise<unknown> {
  const task = sampleTask({ state: "running" });
  const ContainerSpec = {
    Env: ["DB_PASSWORD=hunter4"],
    Secrets: [{ SecretID: SECRET.id, SecretName: "pw" }],
    Labels: { "skep.ready.cmd": '["ping", "--password", "hunter5"]', "skep.ready.retries": "1" },
  };
  const template = {
    serviceId: task.serviceId,
    revision: 1,
    serviceName: "db",
    serviceLabels: {},
    template: { ContainerSpec },
  };
  return new Promise((resolve) => {
    const checks = startChecks(
      { clock: new ManualClock(), engine: { prober }, logger: testLogger },
      {
        assignment: { task, template },
        latestAssignment: () => ({ task, template, dependencies: { secrets, configs: [] } }),
        container: { containerId: "c", pid: 1 },
        reported: task.status,
        onChange: () => resolve(checks?.readiness()),
      },
      new AbortController().signal,
    );
    onTestFinished(() => checks?.stop());
  });
}

test("a check that prints its arguments", async () => {
  const readiness = await readinessWith(
    ({ mask }) =>
      () =>
        Promise.resolve(commandEnded(1, QUOTED, mask)),
  );
  expect(readiness).toHaveProperty("error", `not ready: its check exits with 1: ${MASKED}`);
});

test("a check that the engine refuses to start, and quotes", async () => {
  const engine = await ScriptedEngine.listen((_request, response) =>
    reply(response, 400, { message: QUOTED }),
  );
  onTestFinished(() => engine.close());
  const clock = new ManualClock();
  const client = new EngineClient(() => engine.socketPath, clock);
  const readiness = await readinessWith((task) => containerProber(client, clock, task));
  expect(readiness).toHaveProperty("error", `not ready: its check does not start: ${MASKED}`);
});

test("a check that fails after a restart of the agent, before the secrets have arrived", async () => {
  const readiness = await readinessWith(
    ({ mask }) =>
      () =>
        Promise.resolve(commandEnded(1, QUOTED, mask)),
    [],
  );
  expect(readiness).toHaveProperty(
    "error",
    expect.stringContaining("exits with 1: (the output is hidden"),
  );
});

test("a check that fails after the secrets have arrived again", async () => {
  const secrets: (typeof SECRET)[] = [];
  const readiness = await readinessWith(
    ({ mask }) =>
      () => {
        secrets.push(SECRET);
        return Promise.resolve(commandEnded(1, QUOTED, mask));
      },
    secrets,
  );
  expect(readiness).toHaveProperty("error", `not ready: its check exits with 1: ${MASKED}`);
});
