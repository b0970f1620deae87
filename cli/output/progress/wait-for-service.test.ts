// The complete progress display against a fake daemon and a manual clock.
import { expect, test } from "vitest";

import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { ErrorResponse, FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";

const SERVICE = {
  ID: "s1",
  Version: { Index: 3 },
  Spec: { Name: "web", Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} },
  Endpoint: { Spec: {} },
};

class FakeService {
  readonly clock = new ManualClock();
  readonly interruption = new AbortController();
  state = "preparing";
  reason = "";
  updateStatus: object | undefined;
  unavailable = false;

  async start(): Promise<FakeDaemon> {
    return FakeDaemon.start({
      "POST /services/create": () => ({ ID: "s1" }),
      "POST /services/s1/update": () => ({ Warnings: ["mind the gap"] }),
      "GET /services/s1": () =>
        this.unavailable
          ? new ErrorResponse(503, "no leader")
          : { ...SERVICE, UpdateStatus: this.updateStatus },
      "GET /services/web": () => SERVICE,
      "GET /nodes": () => [{ ID: "n1", Status: { State: "ready" } }],
      "GET /tasks": () => [
        {
          ID: "t1",
          Slot: 1,
          NodeID: "n1",
          DesiredState: "running",
          Status: { State: this.state, Err: this.reason },
        },
      ],
    });
  }

  run(daemon: FakeDaemon, args: readonly string[]): Promise<SkepRun> {
    return runSkep(args, {
      socketPath: daemon.socketPath,
      clock: this.clock,
      interrupted: this.interruption.signal,
    });
  }

  /** Advances the program's clock by `ms`. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.clock.nowMs() + ms;
    while (this.clock.nowMs() < untilMs) {
      while (this.clock.pending === 0) await macrotask();
      await this.clock.advance(Math.min(100, untilMs - this.clock.nowMs()));
    }
  }

  /** Advances the clock whenever the program waits, until it ends. */
  async finish(running: Promise<SkepRun>): Promise<SkepRun> {
    const progress = { ended: false };
    void running.finally(() => {
      progress.ended = true;
    });
    while (!progress.ended) {
      if (this.clock.pending > 0) await this.clock.advance(100);
      else await macrotask();
    }
    return running;
  }
}

function macrotask(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const CREATE = ["service", "create", "--no-resolve-image", "--name", "web", "busybox"];

test("a service that starts", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  const running = service.run(daemon, CREATE);
  await service.pass(200);
  service.state = "running";
  const { status, stdout } = await service.finish(running);
  expect(status).toBe(0);
  expect(stdout.split("\n")).toEqual([
    "s1",
    "overall progress: 0 out of 1 tasks",
    "1/1: preparing",
    "overall progress: 1 out of 1 tasks",
    "1/1: running",
    "verify: Waiting 5 seconds to verify that tasks are stable...",
    "verify: Service web converged",
    "",
  ]);
});

test("quietly", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  service.state = "running";
  const running = service.run(daemon, ["service", "create", "-q", ...CREATE.slice(2)]);
  expect(await service.finish(running)).toEqual({ status: 0, stdout: "s1\n", stderr: "" });
});

test("detached", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  const run = await service.run(daemon, ["service", "create", "-d", ...CREATE.slice(2)]);
  expect(run).toEqual({ status: 0, stdout: "s1\n", stderr: "" });
  expect(daemon.requests.length).toBe(1);
});

test("the error of a pending task is shown, and Ctrl-C continues in the background", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  service.state = "pending";
  service.reason = "no suitable node (insufficient resources on 1 node)";
  const running = service.run(daemon, CREATE);
  await service.pass(300);
  service.interruption.abort(new Error("interrupted"));
  const { status, stdout } = await running;
  expect(status).toBe(130);
  expect(stdout.split("\n").slice(-4)).toEqual([
    "1/1: no suitable node (insufficient resources on 1 node)",
    "Operation continuing in background.",
    "Use `skep service ps web` to check progress.",
    "",
  ]);
});

test("a paused update fails, and warnings are printed", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  const running = service.run(daemon, ["service", "update", "--force", "web"]);
  await service.pass(200);
  service.updateStatus = { State: "paused", Message: "update paused due to failure of task t1" };
  const { status, stderr } = await service.finish(running);
  expect([status, stderr]).toEqual([
    1,
    "mind the gap\nservice update paused: update paused due to failure of task t1\n",
  ]);
});

test("a temporary loss of the leader is tolerated", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  const running = service.run(daemon, CREATE);
  await service.pass(200);
  service.unavailable = true;
  await service.pass(3000);
  service.unavailable = false;
  service.state = "running";
  const { status, stderr, stdout } = await service.finish(running);
  expect([status, stderr]).toEqual([0, "Waiting for the cluster: no leader\n"]);
  expect(stdout).toMatch(/verify: Service web converged\n$/);
});

test("a permanent loss of the leader is an error", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  service.unavailable = true;
  const { status, stderr } = await service.finish(service.run(daemon, CREATE));
  expect([status, stderr]).toEqual([
    1,
    "Waiting for the cluster: no leader\nError response from daemon: no leader\n",
  ]);
  expect(service.clock.nowMs()).toBeGreaterThanOrEqual(60_000);
});

test("polling slows down while nothing changes", async () => {
  const service = new FakeService();
  await using daemon = await service.start();
  const running = service.run(daemon, CREATE);
  await service.pass(60_000);
  service.interruption.abort(new Error("interrupted"));
  await running;
  const pollCount = daemon.requests.filter(({ path }) => path === "/tasks").length;
  expect(pollCount).toBeLessThan(75);
});
