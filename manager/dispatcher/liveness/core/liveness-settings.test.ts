/** Limits and periods that change while nodes are connected. */
import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import {
  DEFAULT_LIVENESS_LIMITS,
  type LivenessLimits,
} from "../../../../shared/model/liveness-limits.js";
import { Liveness } from "./liveness.js";

const N1 = "n1" as NodeId;

class TestNode {
  limits: LivenessLimits = DEFAULT_LIVENESS_LIMITS;
  nowMs = 0;
  readonly liveness = new Liveness(0, () => this.limits);

  constructor(periodMs: number) {
    this.liveness.sessionStarted(N1, { periodMs, engineReported: { kind: "answers" } }, 0);
  }

  heartbeat(sentPeriodMs: number): void {
    this.liveness.messageReceived(N1, this.nowMs);
    this.liveness.periodSent(N1, sentPeriodMs);
  }

  /** The state after this much silence. */
  after(silenceMs: number): string | undefined {
    for (const untilMs = this.nowMs + silenceMs; this.nowMs < untilMs;) {
      this.nowMs += 100;
      this.liveness.check(this.nowMs, "fresh");
    }
    return this.liveness.statusOf(N1)?.state;
  }
}

test("a changed limit applies to connected nodes", () => {
  const node = new TestNode(500);
  node.limits = { ...DEFAULT_LIVENESS_LIMITS, silenceMs: 9_000 };
  expect(node.after(8_900)).toBe("ready");
  expect(node.after(200)).toBe("down");
});

test("a longer heartbeat period applies as soon as it is sent", () => {
  const node = new TestNode(500);
  node.heartbeat(5_000);
  expect(node.after(14_900)).toBe("ready");
  expect(node.after(200)).toBe("down");
});

test("a shorter heartbeat period applies only after the agent's next heartbeat", () => {
  const node = new TestNode(5_000);
  node.heartbeat(500);
  expect(node.after(5_000)).toBe("ready");
  node.heartbeat(500);
  expect(node.after(2_900)).toBe("ready");
  expect(node.after(200)).toBe("down");
});
