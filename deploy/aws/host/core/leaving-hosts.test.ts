import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import {
  describeStep,
  type Host,
  idOf,
  situationOf,
  volume,
} from "../../../../test/aws/situations.js";
import { isDisposable } from "./handover.js";
import { planSteps, type Step } from "./leaving-hosts.js";
import type { Situation } from "./situation.js";

const LEAVING = { state: "leaving" } as const;
const NEEDED = { isDrained: true, tasks: 1, drainWait: "service db needs 2 ready tasks" };
const DATA = { volumes: [volume("data")] };
const LABELLED = { labels: { db: "1" } };
/** It has appointed the second host. */
const HANDING_OVER = { ...LEAVING, ...DATA, successor: idOf(1) };
/** A group of two, of which one leaves. */
const SHORT = { group: { size: 2 } };

function stepsFor(...hosts: readonly Host[]): string {
  return planSteps(situationOf(hosts)).map(describeStep).join(", ");
}

describe("a host whose instance is terminated", () => {
  test.each<[state: string, fields: Host, steps: string]>([
    ["runs tasks", { tasks: 2 }, "drain 0"],
    ["is drained, but tasks still run", { isDrained: true, tasks: 1 }, ""],
    ["has a task that its service needs", NEEDED, "hold 0"],
    ["still has it after an hour", { ...NEEDED, waitedMs: HOUR_MS }, "retain 0"],
    ["is an empty manager", { isDrained: true, role: "manager" }, "demote 0"],
    ["still is a member of the Raft group", { isDrained: true, role: "demoting" }, ""],
    ["is an empty worker", { isDrained: true }, "remove 0"],
    ["is a manager that is down", { isDown: true, role: "manager", tasks: 3 }, "demote 0"],
    ["is a worker that is down", { isDown: true, tasks: 3 }, "remove 0"],
    ["is not in the cluster any more", { node: "absent" }, "terminate 0"],
    ["has a disposable volume", { volumes: [volume("a", { isDisposable: true })] }, "drain 0"],
  ])("%s", (_state, fields, steps) => {
    expect(stepsFor({ ...LEAVING, ...fields }, {})).toBe(steps);
  });
});

describe("a host that hands over", () => {
  const used = { volumes: [volume("data", { isUsed: true })] };
  const down = { isDown: true };
  const archives = { allowsArchives: true };
  const old = { isOutdated: true, ...archives };
  test.each<[state: string, fields: Host, successor: Host, steps: string]>([
    ["labels its successor before the drain", LABELLED, {}, "hold 0, label 0 1"],
    [
      "moves its volumes while they are used",
      { ...LABELLED, ...used },
      LABELLED,
      "hold 0, move 0 1",
    ],
    ["of an earlier release keeps its volumes and tasks", { isOutdated: true }, {}, "hold 0"],
    [
      "to an earlier release keeps its volumes, even if drained",
      { isDrained: true },
      old,
      "hold 0",
    ],
    ["archives of an earlier release is drained first", old, {}, "hold 0, drain 0"],
    ["archives to an earlier release is drained first", archives, old, "hold 0, drain 0"],
    ["then waits for the tasks of its volumes", { ...old, isDrained: true, ...used }, {}, "hold 0"],
    ["but not for other tasks", { ...old, isDrained: true, tasks: 2 }, {}, "hold 0, transfer 0 1"],
    ["continues an interrupted move", { isDrained: true }, DATA, "hold 0, move 0 1"],
    ["keeps its tasks while the successor is down", {}, down, "hold 0"],
    ["keeps its node while it is down", down, {}, "hold 0"],
    ["gives up its vote while it is down", { ...down, role: "manager" }, {}, "hold 0, demote 0"],
    ["is retained after an hour", { ...down, waitedMs: HOUR_MS }, {}, "retain 0"],
    [
      "is held on in a group that would terminate it",
      { ...down, waitedMs: HOUR_MS, group: { retains: false } },
      {},
      "hold 0",
    ],
    ["goes on while it is retained", { state: "retained", isDrained: true }, {}, "move 0 1"],
    ["has lost its volumes with its instance", { ...down, state: "gone" }, {}, "remove 0"],
    ["does not succeed itself", { successor: idOf(0) }, {}, "hold 0, appoint 0 1"],
    ["replaces a successor that is gone", { successor: idOf(7) }, {}, "hold 0, appoint 0 1"],
  ])("%s", (_state, fields, successor, steps) => {
    expect(stepsFor({ ...HANDING_OVER, ...fields }, successor)).toBe(steps);
  });

  test("transfers archives while a manager has an earlier release", () => {
    const beside = (other: Host) =>
      stepsFor({ ...HANDING_OVER, ...archives, isDrained: true }, {}, other);
    expect(beside({ ...old, role: "manager" })).toBe("hold 0, transfer 0 1");
    expect(beside(old)).toBe("hold 0, move 0 1");
  });

  test("finishes before its successor passes anything on", () => {
    const second = { ...LEAVING, volumes: [volume("other")] };
    expect(stepsFor({ ...HANDING_OVER, isDrained: true }, second, {})).toBe(
      "hold 0, hold 1, move 0 1",
    );
  });
});

test.each<[fields: Host, steps: string]>([
  [{}, "hold 0, drain 0"],
  [{ isDrained: true, role: "manager" }, "hold 0, demote 0"],
  [{ isDrained: true }, "hold 0"],
  [{ isDown: true, waitedMs: HOUR_MS }, "retain 0"],
])("a host with a kept copy keeps its node and its instance: %j", (fields, steps) => {
  const volumes = [volume("data.kept-1", { isKept: true })];
  expect(stepsFor({ ...LEAVING, volumes, ...fields }, {})).toBe(steps);
});

describe("the successor", () => {
  const old = { isCurrent: false };
  const other = { volumes: [volume("other")] };
  const manager = { group: { name: "managers" }, role: "manager" } as const;
  test.each<[rule: string, leaving: Host, others: Host[], successor: number | undefined]>([
    ["is not replaced in the same update", DATA, [old, other], 2],
    ["has the fewest volumes and labels", DATA, [other, LABELLED, {}], 3],
    ["has no volume of the same name", DATA, [DATA, { ...old, ...other }], 2],
    ["has no other value for a label", LABELLED, [{ labels: { db: "2" } }, old], 2],
    ["takes tasks", DATA, [{ isDrained: true }, { isDown: true }, { state: "other" }], undefined],
    ["is in the same group", DATA, [manager], undefined],
    ["is a manager if the workers are deleted", { ...DATA, group: { size: 0 } }, [manager], 1],
    [
      "has the same role if the group is unknown",
      { ...LABELLED, state: "gone", isDown: true },
      [manager, other],
      2,
    ],
    ["is the replacement that still starts", { ...DATA, ...SHORT }, [old], undefined],
    ["is an empty host that is already there", { ...DATA, ...SHORT }, [{}], 1],
    ["is any host after ten minutes", { ...DATA, ...SHORT, waitedMs: 10 * MINUTE_MS }, [old], 1],
    ["is not promised the same name twice", DATA, [{}, HANDING_OVER], undefined],
  ])("%s", (_rule, leaving, others, successor) => {
    const appointed = /appoint 0 (\d)/.exec(stepsFor({ ...LEAVING, ...leaving }, ...others));
    expect(appointed?.[1]).toBe(successor?.toString());
  });

  test("is needed for volumes, but not for labels", () => {
    const contradicting = { labels: { db: "2" } };
    expect(stepsFor({ ...LEAVING, ...LABELLED, ...DATA }, contradicting)).toBe("hold 0");
    expect(stepsFor({ ...LEAVING, ...LABELLED }, contradicting)).toBe("drain 0");
  });
});

test("a volume is disposable if none of its services follows it", () => {
  const Mounts = [{ Type: "volume" as const, Source: "data", Target: "/data" }];
  const db = { Name: "db", TaskTemplate: { ContainerSpec: { Image: "db", Mounts } } };
  const global = { ...db, Name: "proxy", Mode: { Global: {} } };
  const roaming = { ...db, Labels: { "skep.volumes.stay": "false" } };
  const data = { Name: "data", Slot: "" };
  const services = [[], [db], [db, global], [global], [roaming]];
  expect(services.map((all) => isDisposable(data, all))).toEqual([false, false, false, true, true]);
  expect(isDisposable({ Name: "cache-2", Slot: "db.2" }, [roaming])).toBe(true);
  expect(isDisposable({ ...data, LastBackupAt: "2026-01-01T00:00:00Z" }, [roaming])).toBe(false);
  expect(isDisposable({ ...data, Role: "kept" }, [global])).toBe(false);
  expect(isDisposable({ ...data, Role: "scratch" }, [db])).toBe(true);
});

test("hosts without an instance are removed once they are down, if all groups are known", () => {
  const gone = { state: "gone", isDown: true } as const;
  expect(stepsFor(gone, {})).toBe("remove 0");
  expect(stepsFor({ state: "gone" }, {})).toBe("");
  expect(planSteps({ ...situationOf([gone, {}]), isComplete: false })).toEqual([]);
  expect(stepsFor({ ...gone, hostname: "office-pc" }, {})).toBe("");
});

test("managers are demoted one at a time", () => {
  const manager = { ...LEAVING, role: "manager", isDrained: true } as const;
  expect(stepsFor(manager, manager, {})).toBe("demote 0");
});

test("without a remaining host all instances end at once, the executing one last", () => {
  const situation = situationOf([LEAVING, LEAVING, LEAVING].map((one) => ({ ...one, tasks: 5 })));
  const steps = planSteps({ ...situation, self: idOf(0) }).map(describeStep);
  expect(steps).toEqual(["terminate 1", "terminate 2", "terminate 0"]);
});

test("the volumes of the last host wait for a replacement, unless its group is deleted", () => {
  expect(stepsFor({ ...LEAVING, ...DATA })).toBe("hold 0");
  expect(stepsFor({ ...LEAVING, ...DATA, group: { size: 0 } })).toBe("terminate 0");
});

test("every leaving instance ends after its tasks and its vote, and no volume or label is lost", async () => {
  const states = fc.record({
    state: fc.constantFrom("leaving", "in-service"),
    role: fc.constantFrom("manager", "worker"),
    tasks: fc.integer({ min: 0, max: 3 }),
    isDown: fc.boolean(),
    hasData: fc.boolean(),
    leavesInRound: fc.nat(80),
  });
  await fc.assert(
    fc.property(fc.array(states, { maxLength: 6 }), (all) => {
      const hosts = all.map((host, at): Host => {
        if (!host.hasData || host.isDown) return host;
        return { ...host, labels: { [at]: "" }, volumes: [volume(`a${at}`), volume(`b${at}`)] };
      });
      let situation = situationOf([...hosts, { role: "manager" }]);
      for (let round = 0; round < 200; round++) {
        const instances = situation.instances.map((one) =>
          all[Number(one.id.at(-1))]?.leavesInRound === round ? { ...one, ...LEAVING } : one,
        );
        situation = { ...situation, instances };
        situation = planSteps(situation).reduce(after, situation);
        // Between two rounds a task ends, and a demotion takes effect.
        const nodes = situation.nodes.map((one) => ({
          ...one,
          tasks: one.isDrained ? Math.max(0, one.tasks - 1) : one.tasks,
          role: one.role === "demoting" ? "worker" : one.role,
        }));
        situation = { ...situation, nodes };
      }
      expect(situation.instances.map(({ id }) => id)).toEqual([situation.self]);
      const [last] = situation.nodes;
      expect(last?.volumes).toHaveLength(hosts.flatMap(({ volumes = [] }) => volumes).length);
      expect(last?.labels).toEqual(Object.assign({}, ...hosts.map(({ labels }) => labels)));
    }),
  );
});

/** A move takes one volume, as if it were interrupted. */
function after(situation: Situation, step: Step): Situation {
  const { instances, nodes } = situation;
  if (!("node" in step)) {
    if (step.kind !== "terminate") return situation;
    expect(nodes.map(({ hostname }) => hostname)).not.toContain(step.instance.id);
    return { ...situation, instances: instances.filter((one) => one !== step.instance) };
  }
  const { node } = step;
  const [first, ...rest] = node.volumes;
  const changed = nodes.flatMap((one) => {
    if ("successor" in step && one.id === step.successor.id) {
      if (step.kind === "label") return [{ ...one, labels: { ...node.labels, ...one.labels } }];
      if (step.kind === "move") return [{ ...one, volumes: [...one.volumes, first!] }];
    }
    if (one.id !== node.id) return [one];
    if (step.kind === "appoint") return [{ ...one, successor: step.successor.hostname }];
    if (step.kind === "move") return [{ ...one, volumes: rest }];
    if (step.kind === "drain") return [{ ...one, isDrained: true, takesTasks: false }];
    if (step.kind === "demote") return [{ ...one, role: "demoting" as const }];
    if (step.kind === "label") return [one];
    expect(one).toMatchObject({ role: "worker", volumes: [], ...(!one.isDown && { tasks: 0 }) });
    return [];
  });
  return { ...situation, nodes: changed };
}
