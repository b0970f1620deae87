/** Hosts of release 0.1.0 and of this one in one cluster, and the upgrade from one to the other. */
import { beforeAll, expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { buildFirstRelease, firstReleaseMissing } from "../../e2e/first-release.js";
import { expectManagers, expectNodes, join, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER } from "../../e2e/shared-daemons.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf } from "../../setup/requirements.js";

const CREATE = [
  ...["service", "create", "--detach", "--no-resolve-image", "--name", "web", "--replicas", "6"],
  ...["busybox", "sleep", "9999"],
];

interface ShownTask {
  readonly ID: string;
  readonly NodeID: string;
  readonly Status: { readonly State: string };
}

describeIf("mixed releases", firstReleaseMissing(), () => {
  let first: string;

  beforeAll(() => {
    first = buildFirstRelease();
  });

  const daemon = (hostname: string, dist?: string): Promise<SkepdProcess> =>
    SkepdProcess.start({ engine: "process", hostname, ...(dist !== undefined && { dist }) });

  /** The same sequence number and the same hash on all. */
  async function expectSameState(managers: readonly SkepdProcess[]): Promise<void> {
    await eventuallyPasses(async () => {
      const states = await Promise.all(managers.map((one) => one.request("/skep/v1/state")));
      for (const state of states) expect(state).toEqual(states[0]);
    });
  }

  /** Waits until this many tasks run, some on each of the three hosts. @returns their ids */
  async function expectRunning(manager: SkepdProcess, replicas: number): Promise<string[]> {
    return await eventually(`${replicas} tasks run on three hosts`, async () => {
      const tasks = await manager.request<ShownTask[]>("/tasks");
      const running = tasks.filter(({ Status }) => Status.State === "running");
      expect(running).toHaveLength(replicas);
      expect(new Set(running.map(({ NodeID }) => NodeID)).size).toBe(3);
      return running.map(({ ID }) => ID).sort();
    });
  }

  test.each([
    ["first", "this"],
    ["this", "first"],
  ] as const)("a manager of the %s release, joined by hosts of %s", async (founder, joiner) => {
    const dist = { first, this: undefined };
    await using a = await daemon("host-a", dist[founder]);
    await using b = await daemon("host-b", dist[joiner]);
    await using c = await daemon("host-c", dist[joiner]);
    await a.init(...STEADY_LEADER);
    await joinAsManager(b, a);
    await join(c, a);
    await expectManagers([a, b]);
    await expectNodes(a, ["Leader host-a Ready", "Reachable host-b Ready", "host-c Ready"]);
    await a.skep.output(CREATE);
    await expectRunning(b, 6);
    await b.skep.output(["service", "scale", "--detach", "web=9"]);
    await expectRunning(a, 9);
    await expectSameState([a, b]);
    const { skep } = founder === "this" ? a : b;
    const scheduled = await skep.run(
      "service create --no-resolve-image --schedule @daily busybox".split(" "),
    );
    expect(scheduled.stderr).toContain("needs a newer release of Skep on every manager");
    const logs = await skep.run(["service", "logs", "web"]);
    expect(logs.stderr).toMatch(/node host-b is not available: [^,]* release of Skep/);
  });

  test("is upgraded host by host, managers in any order, and its tasks run on", async () => {
    await using a = await daemon("host-a", first);
    await using b = await daemon("host-b", first);
    await using c = await daemon("host-c", first);
    const all = [a, b, c];
    await a.init();
    await joinAsManager(b, a);
    await joinAsManager(c, a);
    await expectManagers(all);
    await a.skep.output(CREATE);
    const before = await expectRunning(a, 6);
    for (const one of [b, a, c]) {
      await one.upgrade();
      await expectManagers(all);
      await expectSameState(all);
    }
    // A leader of release 0.1.0 drops what it does not know of a description.
    await eventuallyPasses(async () => {
      const upgraded = { Description: { Release: { StateFormat: STATE_FORMAT } } };
      expect(await a.request<Node[]>("/nodes")).toMatchObject(all.map(() => upgraded));
    });
    expect(await expectRunning(b, 6)).toEqual(before);
    expect(await b.request("/tasks")).toHaveLength(6);
  });
});
