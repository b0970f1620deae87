import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import {
  DESIRED_STATES,
  isTerminal,
  mayFollow,
  OBSERVED_STATES,
  type ObservedState,
  shouldRun,
} from "../../../shared/model/task-state.js";
import { HEALTH_STATES, type TaskObservation } from "../../engine/core/observation.js";
import {
  type DesiredTaskState,
  nextStep,
  refusedStatus,
  type Step,
  type TaskStepInput,
} from "./task-machine.js";

const ABSENT: TaskObservation = { kind: "absent" };
const CREATED: TaskObservation = { kind: "created", containerId: "c" };
const RUNNING = runningWith("none");
const UNHEALTHY = "dockerexec: unhealthy container";

function runningWith(health: (typeof HEALTH_STATES)[number]): TaskObservation {
  return { kind: "running", containerId: "c", pid: 7, health, ports: [] };
}

function exitedWith(exitCode: number, more: { reason?: string } = {}) {
  return { kind: "exited" as const, containerId: "c", exitCode, ...more };
}

/** Formats a step briefly, so that the table below reads as a task's lifecycle. */
function say(step: Step): string {
  if (step.kind !== "report") return step.kind;
  const { state, error } = step.change;
  return error === undefined ? `report ${state}` : `report ${state}: ${error}`;
}

type Row = [DesiredTaskState, ObservedState, TaskObservation, string];

describe("one step", () => {
  test.each([
    ["running", "assigned", ABSENT, "report accepted"],
    ["running", "accepted", ABSENT, "report preparing"],
    ["running", "preparing", ABSENT, "prepare"],
    ["running", "preparing", CREATED, "report ready"],
    ["running", "ready", CREATED, "report starting"],
    ["running", "starting", CREATED, "start"],
    ["running", "starting", RUNNING, "report running"],
    ["running", "running", RUNNING, "wait"],
    ["complete", "starting", RUNNING, "report running"],
    // Prepared ahead of time, then waits.
    ["ready", "preparing", ABSENT, "prepare"],
    ["ready", "ready", CREATED, "wait"],
    // A health check delays `running`, and stops an unhealthy task.
    ["running", "starting", runningWith("starting"), "wait"],
    ["running", "starting", runningWith("healthy"), "report running"],
    ["running", "running", runningWith("starting"), "wait"],
    ["running", "running", runningWith("unhealthy"), `report running: ${UNHEALTHY}`],
    ["running", "starting", runningWith("unhealthy"), `report starting: ${UNHEALTHY}`],
    // Ends without an order to stop.
    ["running", "running", exitedWith(0), "report complete"],
    ["running", "starting", exitedWith(0), "report complete"],
    ["running", "running", exitedWith(137), "report failed: task: non-zero exit (137)"],
    [
      "running",
      "running",
      exitedWith(1, { reason: "out of memory" }),
      "report failed: task: non-zero exit (1): out of memory",
    ],
    ["running", "running", ABSENT, `report failed: ${goneText()}`],
    ["running", "ready", ABSENT, `report failed: ${goneText()}`],
    // Ordered stops.
    ["shutdown", "running", RUNNING, "stop"],
    ["shutdown", "starting", runningWith("starting"), "stop"],
    ["shutdown", "running", exitedWith(143), "report shutdown"],
    ["shutdown", "ready", CREATED, "report shutdown"],
    ["shutdown", "assigned", ABSENT, "report shutdown"],
    ["remove", "running", RUNNING, "stop"],
    ["shutdown", "shutdown", exitedWith(143), "wait"],
    ["shutdown", "failed", ABSENT, "wait"],
    // No longer assigned: everything must be removed.
    ["gone", "running", RUNNING, "stop"],
    ["gone", "shutdown", exitedWith(0), "remove"],
    ["gone", "ready", CREATED, "remove"],
    ["gone", "shutdown", ABSENT, "forget"],
    // A container that still runs after its task's end was reported is stopped.
    ["running", "failed", RUNNING, "stop"],
    ["shutdown", "orphaned", RUNNING, "stop"],
    // Resumed after a daemon crashed before it could report its last step.
    ["running", "accepted", CREATED, "report ready"],
    ["running", "accepted", RUNNING, "report running"],
    ["running", "assigned", exitedWith(3), "report failed: task: non-zero exit (3)"],
  ] satisfies Row[])("desired %s, reported %s, observed %o: %s", (...row) => {
    const [desired, reported, observed, expected] = row;
    expect(say(nextStep(situation(desired, reported, observed)))).toBe(expected);
  });

  test.each([
    ["running", "accepted", CREATED, "report preparing"],
    ["running", "preparing", CREATED, "prepare"],
    // A reboot has removed the files of its secrets.
    ["ready", "ready", CREATED, "prepare"],
    ["running", "ready", CREATED, "prepare"],
    ["running", "starting", CREATED, "prepare"],
    ["shutdown", "preparing", CREATED, "report shutdown"],
  ] satisfies Row[])("after a restart of the agent: desired %s, %s, %o: %s", (...row) => {
    const [desired, reported, observed, expected] = row;
    const input = { ...situation(desired, reported, observed), isUnprepared: true };
    expect(say(nextStep(input))).toBe(expected);
  });

  test.each([
    ["running", "preparing", ABSENT, "wait"],
    ["running", "accepted", ABSENT, "wait"],
    ["running", "starting", CREATED, "wait"],
    ["running", "ready", CREATED, "wait"],
    ["running", "starting", RUNNING, "report running"],
    ["shutdown", "running", RUNNING, "stop"],
    ["running", "starting", runningWith("unhealthy"), `report starting: ${UNHEALTHY}`],
  ] satisfies Row[])("while launches are held: desired %s, %s, %o: %s", (...row) => {
    const [desired, reported, observed, expected] = row;
    const held = { ...situation(desired, reported, observed), launches: "hold" } as const;
    expect(say(nextStep(held))).toBe(expected);
  });

  test("reports an unhealthy task before stopping it, and a healthy one again", () => {
    const unhealthy = situation("running", "running", runningWith("unhealthy"));
    expect(nextStep(unhealthy)).toMatchObject({
      change: { state: "running", container: { isUnhealthy: true } },
    });
    const reported = { isReportedUnhealthy: true };
    expect(nextStep({ ...unhealthy, ...reported })).toEqual({ kind: "stop" });
    const healthy = situation("running", "running", runningWith("healthy"));
    expect(nextStep({ ...healthy, ...reported })).toMatchObject({
      change: { state: "running", container: { containerId: "c", pid: 7 } },
    });
    const starting = situation("running", "running", runningWith("starting"));
    expect(nextStep({ ...starting, ...reported })).toEqual({ kind: "wait" });
  });

  test("a task that was stopped for its health has failed, whatever its exit code", () => {
    const reported = { isReportedUnhealthy: true, reportedError: `${UNHEALTHY}: no database` };
    expect(say(nextStep({ ...situation("running", "starting", exitedWith(0)), ...reported }))).toBe(
      `report failed: task: non-zero exit (0): ${UNHEALTHY}: no database`,
    );
  });

  test("reports the container and its exit code", () => {
    const step = nextStep(situation("running", "running", exitedWith(2)));
    expect(step).toMatchObject({
      change: { container: { containerId: "c", pid: 0, exitCode: 2 } },
    });
  });

  test("a refusal rejects a task before its start and fails it afterwards", () => {
    expect(refusedStatus("preparing", ABSENT, "No such image: x").state).toBe("rejected");
    expect(refusedStatus("starting", CREATED, "starting container failed").state).toBe("failed");
  });
});

describe("for every situation", () => {
  const observation: fc.Arbitrary<TaskObservation> = fc.oneof(
    fc.constant(ABSENT),
    fc.constant(CREATED),
    fc.constantFrom(...HEALTH_STATES).map(runningWith),
    fc.nat(255).map((code) => exitedWith(code)),
  );
  const anySituation: fc.Arbitrary<TaskStepInput> = fc.record({
    desired: fc.constantFrom<DesiredTaskState[]>(...DESIRED_STATES, "gone"),
    reported: fc.constantFrom(...OBSERVED_STATES),
    isReportedUnhealthy: fc.boolean(),
    observed: observation,
    launches: fc.constantFrom("allow" as const, "hold" as const),
  });

  test("reported states only move forward, and a terminal state is the last", async () => {
    await fc.assert(
      fc.property(anySituation, (at) => {
        const step = nextStep(at);
        if (step.kind !== "report") return;
        expect(isTerminal(at.reported)).toBe(false);
        const { state, container } = step.change;
        if (mayFollow(state, at.reported)) return;
        expect(state).toBe(at.reported);
        expect(container?.isUnhealthy === true).toBe(!at.isReportedUnhealthy);
      }),
    );
  });

  test("a running task is stopped only on an order, when unhealthy, or after its reported end", async () => {
    await fc.assert(
      fc.property(anySituation, (at) => {
        if (nextStep(at).kind !== "stop") return;
        const { observed, desired, reported } = at;
        const ordered = desired === "gone" || !shouldRun(desired);
        const unhealthy = observed.kind === "running" && observed.health === "unhealthy";
        expect(ordered || unhealthy || isTerminal(reported)).toBe(true);
      }),
    );
  });

  test("nothing is prepared or started unless desired, and while launches are allowed", async () => {
    await fc.assert(
      fc.property(anySituation, (at) => {
        const { kind } = nextStep(at);
        if (kind !== "prepare" && kind !== "start") return;
        expect(at.launches).toBe("allow");
        expect(at.desired === "gone" || !shouldRun(at.desired)).toBe(false);
        if (kind === "start") expect(at.desired).not.toBe("ready");
      }),
    );
  });

  test("with a working engine the steps converge", async () => {
    await fc.assert(
      fc.property(anySituation, (start) => {
        let at: TaskStepInput = { ...start, launches: "allow" };
        for (let steps = 0; steps < 12; steps++) {
          const step = nextStep(at);
          if (step.kind === "wait" || step.kind === "forget") return;
          at = obey(at, step);
        }
        throw new Error(`no rest from ${JSON.stringify(start)}`);
      }),
    );
  });
});

function obey(at: TaskStepInput, step: Step): TaskStepInput {
  switch (step.kind) {
    case "report": {
      const { state, container } = step.change;
      const isReportedUnhealthy = container?.isUnhealthy === true;
      return { ...at, reported: state, isReportedUnhealthy };
    }
    case "prepare":
      return { ...at, observed: CREATED };
    case "start":
      return { ...at, observed: RUNNING };
    case "stop":
      return { ...at, observed: exitedWith(143) };
    case "remove":
      return { ...at, observed: ABSENT };
    case "wait":
    case "forget":
      return at;
  }
}

function situation(desired: DesiredTaskState, reported: ObservedState, observed: TaskObservation) {
  const isReportedUnhealthy = false;
  return { desired, reported, isReportedUnhealthy, observed, launches: "allow" } as const;
}

function goneText(): string {
  return "task: container was removed outside the cluster";
}
