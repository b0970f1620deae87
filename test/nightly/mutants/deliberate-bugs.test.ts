/** Tests of the checks: each of these bugs, injected into the real code, must be detected. */
import { afterEach, describe, expect, test, vi } from "vitest";

import { FailureHistory } from "../../../manager/dispatcher/liveness/core/failure-history.js";
import { StallCompensatedClock } from "../../../manager/dispatcher/liveness/core/liveness.js";
import { MassFailureGuard } from "../../../manager/dispatcher/liveness/core/mass-failure-guard.js";
import { NodeLiveness } from "../../../manager/dispatcher/liveness/core/node-liveness.js";
import { Witnesses } from "../../../manager/dispatcher/liveness/core/witnesses.js";
import { NodeWriter } from "../../../manager/dispatcher/liveness/node-writer.js";
import {
  type NodeEligibility,
  nodeEligibility,
} from "../../../manager/orchestration/orchestrator/core/node-eligibility.js";
import { ServiceContext } from "../../../manager/orchestration/orchestrator/core/service-context.js";
import type { Task } from "../../../shared/model/task.js";
import { ManagerSelector } from "../../../worker/agent/manager-selector.js";
import { type FaultScenario, simulationOf } from "../../sim/cluster/fault-scenarios.js";
import { Network } from "../../sim/cluster/network.js";
import { runSimulation } from "../../sim/cluster/run-simulation.js";
import { SimulatedEngine } from "../../sim/simulated-engine.js";

interface DeliberateBug {
  readonly kind: FaultScenario;
  /** The expected violation. */
  readonly found: RegExp;
  readonly plant: () => void;
}

/** Far more than any of the bugs needs. */
const SEEDS = 40;

const BUGS: Readonly<Record<string, DeliberateBug>> = {
  "heartbeats are ignored": {
    kind: "harmless",
    found: /is down .*with faults for/,
    plant: () =>
      void vi.spyOn(NodeLiveness.prototype, "messageReceived").mockReturnValue(undefined),
  },
  "stalls of the manager count towards the heartbeat timeout": {
    kind: "harmless",
    found: /is down .*with faults for/,
    plant: () => {
      const now = (nowMs: number): number => nowMs;
      vi.spyOn(StallCompensatedClock.prototype, "at").mockImplementation(now);
      vi.spyOn(StallCompensatedClock.prototype, "tick").mockImplementation(now);
      vi.spyOn(StallCompensatedClock.prototype, "hasStalled").mockReturnValue(false);
    },
  },
  "a closed session waits for the heartbeat timeout": {
    kind: "any",
    found: /ended its session, and is down/,
    plant: () => void vi.spyOn(NodeLiveness.prototype, "streamClosed").mockReturnValue(undefined),
  },
  "tasks with volumes are replaced while their node is down": {
    kind: "volumes",
    found: /only its node \w+ has its volumes/,
    plant: () => {
      const withoutVolumes = function (this: ServiceContext, task: Task): NodeEligibility {
        const node = task.nodeId === undefined ? undefined : this.view.node(task.nodeId);
        return nodeEligibility(task, node, []);
      };
      vi.spyOn(ServiceContext.prototype, "eligibilityOf").mockImplementation(withoutVolumes);
    },
  },
  "a silent node is never marked down": {
    kind: "any",
    found: /after \d+ ms of silence/,
    plant: () => void vi.spyOn(MassFailureGuard.prototype, "decide").mockReturnValue("suppress"),
  },
  "the mass-failure guard is disabled": {
    kind: "isolated",
    found: /into an isolation/,
    plant: () => void vi.spyOn(MassFailureGuard.prototype, "decide").mockReturnValue("allow"),
  },
  "witnesses that reach a node are ignored": {
    kind: "witnesses",
    found: /is down, but \w+ reaches it/,
    plant: () => void vi.spyOn(Witnesses.prototype, "answered").mockReturnValue(undefined),
  },
  "every answer of a witness counts against the node": {
    kind: "witnesses",
    found: /is down after \d+ ms/,
    plant: () => void vi.spyOn(Witnesses.prototype, "answered").mockReturnValue("unreachable"),
  },
  "a flapping node is ready at once": {
    kind: "any",
    found: /ms after its return, having been lost/,
    plant: () => void vi.spyOn(FailureHistory.prototype, "waitMs").mockReturnValue(0),
  },
  "a new leader forgets which nodes are down": {
    kind: "any",
    found: /is ready without having sent anything/,
    plant: () => {
      const { expected } = NodeLiveness;
      vi.spyOn(NodeLiveness, "expected").mockImplementation((was, atMs, limits) => {
        const node = expected({ ...was, state: "unknown" }, atMs, limits);
        node.sessionStarted({ periodMs: 500, engineReported: { kind: "answers" } }, atMs);
        node.streamClosed(atMs);
        return node;
      });
    },
  },
  "node states are not written to the store": {
    kind: "any",
    found: /after \d+ ms of silence/,
    plant: () => void vi.spyOn(NodeWriter.prototype, "write").mockResolvedValue(undefined),
  },
  "an unavailable engine is not reported": {
    kind: "any",
    found: /is ready, and its engine is away/,
    plant: () => void vi.spyOn(NodeLiveness.prototype, "engineReported").mockReturnValue(undefined),
  },
  "a hanging engine is not detected": {
    kind: "any",
    found: /is ready, and its engine is away/,
    plant: () => void vi.spyOn(SimulatedEngine.prototype, "ping").mockResolvedValue(undefined),
  },
  "an agent waits too long between connection attempts": {
    kind: "any",
    found: /has been searching/,
    plant: () => {
      const next = ManagerSelector.prototype.next;
      vi.spyOn(ManagerSelector.prototype, "next").mockImplementation(function (
        this: ManagerSelector,
      ) {
        const attempt = next.call(this);
        return attempt && { ...attempt, delayMs: 4 * attempt.delayMs };
      });
    },
  },
  "an agent relies on TCP retransmission after a partition": {
    kind: "any",
    found: /has been searching/,
    plant: () => {
      vi.spyOn(Network.prototype, "reach").mockResolvedValue(undefined);
      const next = ManagerSelector.prototype.next;
      vi.spyOn(ManagerSelector.prototype, "next").mockImplementation(function (
        this: ManagerSelector,
      ) {
        const attempt = next.call(this);
        return attempt && { ...attempt, firstMessageTimeoutMs: 8_000 };
      });
    },
  },
};

afterEach(() => {
  vi.restoreAllMocks();
});

describe("an injected bug is detected", () => {
  test.each(Object.entries(BUGS))("%s", async (_name, { kind, found, plant }) => {
    plant();
    for (let number = 0; number < SEEDS; number++) {
      const { violations } = await runSimulation(simulationOf(kind, number));
      if (violations.some((line) => found.test(line))) return;
    }
    expect.unreachable(`not found in ${SEEDS} simulations`);
  });
});
