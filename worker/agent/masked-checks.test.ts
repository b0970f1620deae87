// Viewers read why a task is not ready, so the reason has no password of the check or of the task.
import { describe, expect, onTestFinished, test } from "vitest";

import { MINUTE_MS } from "../../shared/core/time.js";
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { TaskStatus } from "../../shared/model/task.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { sampleTask } from "../../test/samples/objects.js";
import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { sampleSecret } from "../../test/store/samples.js";
import type { TaskObservation } from "../engine/core/observation.js";
import { commandEnded } from "../engine/core/probe-failure.js";
import { containerProber } from "../engine/docker/container-prober.js";
import type { Engine } from "../engine/engine.js";
import type { Assignment } from "./core/apply-assignments.js";
import { startChecks } from "./task-checks.js";
import { type RunnerPorts, TaskRunner } from "./task-runner.js";

const SECRET = sampleSecret("pw");
const QUOTED = "ping hunter4 hunter5 hunter2";
const MASKED = "ping ${DB_PASSWORD} (hidden) (hidden)";

function storedAssignment(): Assignment {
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
  return { task, template };
}

/** The readiness of a running task after its check has failed once. */
function readinessWith(prober: NonNullable<Engine["prober"]>): Promise<unknown> {
  const { task, template } = storedAssignment();
  return new Promise((resolve) => {
    const checks = startChecks(
      { clock: new ManualClock(), engine: { prober }, logger: testLogger },
      {
        assignment: () => ({ task, template, dependencies: { secrets: [SECRET], configs: [] } }),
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
        Promise.resolve(commandEnded({}, 1, QUOTED, mask)),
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

/** The runner of a task that an agent has adopted after its restart, from an assignment without secrets. */
class AdoptedTask {
  status: TaskStatus;
  readonly #clock = new ManualClock();
  readonly #assignment: Assignment;
  readonly #runner: TaskRunner;
  #failingCheck: string | undefined;

  constructor() {
    this.#assignment = storedAssignment();
    this.status = this.#assignment.task.status;
    const engine: Partial<Engine> = {
      observe: () => Promise.resolve(this.#observed()),
      stop: () => new Promise(() => undefined),
      prober:
        ({ mask }) =>
        () =>
          Promise.resolve(
            commandEnded({}, this.#failingCheck === "readiness" ? 1 : 0, QUOTED, mask),
          ),
    };
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const ports: RunnerPorts = {
      engine: engine as Engine,
      clock: this.#clock,
      random: seededRandom(1),
      logger: testLogger,
      status: () => this.status,
      report: (_taskId, status) => (this.status = status),
      launches: () => "allow",
      onTriggered: (runner) => void runner.run(stop.signal),
    };
    const known = { assignment: this.#assignment, observed: undefined };
    this.#runner = new TaskRunner(this.#assignment.task.id, ports, known);
  }

  receiveSecrets(): void {
    this.#runner.assign({ ...this.#assignment, dependencies: { secrets: [SECRET], configs: [] } });
  }

  /** @param failingCheck undefined if both pass */
  async check(failingCheck?: string): Promise<void> {
    this.#failingCheck = failingCheck;
    this.#runner.observationChanged();
    await this.#clock.advance(MINUTE_MS);
  }

  #observed(): TaskObservation {
    const running = { kind: "running", containerId: "c", pid: 1, ports: [] } as const;
    if (this.#failingCheck !== "health") return { ...running, health: "healthy" };
    const failedCheck = {
      output: QUOTED,
      exitCode: 1,
      variables: ["DB_PASSWORD=hunter4", "=hunter5"],
    };
    return { ...running, health: "unhealthy", failedCheck };
  }
}

describe.each(["readiness", "health"])("after a restart of the agent, a %s check", (kind) => {
  test("shows no output before the secrets have arrived", async () => {
    const task = new AdoptedTask();
    await task.check(kind);
    expect(task.status.error).toContain("(the output is hidden");
    expect(JSON.stringify(task.status)).not.toContain("hunter");
  });

  test("shows its masked output once they have", async () => {
    const task = new AdoptedTask();
    await task.check();
    task.receiveSecrets();
    await task.check(kind);
    expect(task.status.error).toContain(MASKED);
  });
});
