import { expect, test } from "vitest";

import type { NodeId } from "../../../../../shared/model/ids.js";
import { createNode, idOf } from "../../../../../test/store/samples.js";
import { change, newStore } from "../../../../../test/store/writes.js";
import { describeGroup, groupFindings } from "../group-findings.js";
import { findDownNodes, findWeakQuorum } from "./down-nodes.js";

async function problemsOf(managers: number, absent: Record<string, "locked" | "unreachable">) {
  const { store } = newStore();
  for (let number = 1; number <= 5; number++) {
    const name = `host${number}`;
    const manager = { memberId: name, address: `${name}:2377` };
    const status = { state: "ready", message: "", address: "" } as const;
    await change(
      store,
      createNode(name, {
        description: { Hostname: name },
        status,
        ...(number <= managers && { manager }),
      }),
    );
  }
  const absentManagers = new Map(
    Object.entries(absent).map(([name, why]) => [idOf<NodeId>(name), why]),
  );
  const input = { view: store.committed, nowMs: 0, absentManagers };
  const findings = [...findDownNodes(input), ...findWeakQuorum(input)];
  return [...groupFindings(findings, new Map()).values()].map(describeGroup);
}

test.each([
  [1, {}, []],
  [3, {}, []],
  [2, {}, [{ Kind: "cluster.quorum", Remedy: "Add a manager with `skep node promote host3`." }]],
  [3, { host2: "locked" }, [{ Cause: "Manager host2 is locked", Effects: { length: 1 } }]],
  [
    5,
    { host2: "unreachable" },
    [{ Cause: "The other managers do not reach manager host2", Effects: [] }],
  ],
] as const)("%i managers without %j", async (managers, absent, expected) => {
  expect(await problemsOf(managers, absent)).toMatchObject(expected);
});
