/** Hosts of the first release and of this one in one cluster, and the upgrade from one to the other. */
import { beforeAll, expect, test } from "vitest";

import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { describeIf } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { buildFirstRelease, firstReleaseMissing } from "../first-release.js";
import { join, managerAddress, nodesOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";

const CREATE = ["service", "create", "--detach", "--no-resolve-image"];

describeIf("mixed releases", firstReleaseMissing(), () => {
  let first: string;

  beforeAll(() => {
    first = buildFirstRelease();
  });

  const daemon = (hostname: string, dist?: string): Promise<SkepdProcess> =>
    SkepdProcess.start({ engine: "process", hostname, ...(dist !== undefined && { dist }) });

  async function joinAsManager(joiner: SkepdProcess, manager: SkepdProcess): Promise<void> {
    const token = await manager.skep.output(["swarm", "join-token", "--quiet", "manager"]);
    await joiner.skep.output(["swarm", "join", "--token", token, await managerAddress(manager)]);
  }

  async function stateOf(manager: SkepdProcess): Promise<unknown> {
    return (await manager.call({ path: "/skep/v1/state" })).json;
  }

  /** The same sequence number and the same hash on all. */
  async function expectSameState(managers: readonly SkepdProcess[]): Promise<void> {
    await eventuallyPasses(async () => {
      const states = await Promise.all(managers.map(stateOf));
      for (const state of states) expect(state).toEqual(states[0]);
    });
  }

  async function expectTasksOn(manager: SkepdProcess, hosts: readonly string[]): Promise<void> {
    await eventuallyPasses(async () => {
      const format = "{{.Node}} {{.CurrentState}}";
      const lines = await manager.skep.output(["service", "ps", "web", "--format", format]);
      const running = lines.split("\n").filter((line) => line.includes(" Running"));
      expect(new Set(running.map((line) => line.split(" ")[0]))).toEqual(new Set(hosts));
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
    await a.skep.output(["swarm", "init"]);
    await joinAsManager(b, a);
    await join(c, a);
    await eventuallyPasses(async () =>
      expect(await nodesOf(a)).toEqual([
        "Leader host-a Ready",
        "Reachable host-b Ready",
        "host-c Ready",
      ]),
    );
    await a.skep.output([
      ...CREATE,
      "--name",
      "web",
      "--replicas",
      "6",
      "busybox",
      "sleep",
      "9999",
    ]);
    await expectTasksOn(b, ["host-a", "host-b", "host-c"]);
    await b.skep.output(["service", "scale", "--detach", "web=9"]);
    await expectTasksOn(a, ["host-a", "host-b", "host-c"]);
    await expectSameState([a, b]);
    const logs = await (founder === "this" ? a : b).skep.run(["service", "logs", "web"]);
    expect(logs.stderr).toMatch(/node host-b is not available: [^,]* release of Skep/);
  });

  test("is upgraded host by host, managers in any order, and its tasks run on", async () => {
    await using a = await daemon("host-a", first);
    await using b = await daemon("host-b", first);
    await using c = await daemon("host-c", first);
    const all = [a, b, c];
    await a.skep.output(["swarm", "init"]);
    await joinAsManager(b, a);
    await joinAsManager(c, a);
    await a.skep.output([
      ...CREATE,
      "--name",
      "web",
      "--replicas",
      "6",
      "busybox",
      "sleep",
      "9999",
    ]);
    await expectTasksOn(a, ["host-a", "host-b", "host-c"]);
    const taskIds = (): Promise<string> => b.skep.output(["service", "ps", "web", "--quiet"]);
    const before = (await taskIds()).split("\n").sort();
    for (const one of [b, a, c]) {
      await one.upgrade();
      await eventuallyPasses(async () => {
        const nodes = await nodesOf(one);
        expect(nodes.filter((line) => line.endsWith("Ready"))).toHaveLength(3);
        expect(nodes.filter((line) => /^(Leader|Reachable)/.test(line))).toHaveLength(3);
      });
      await expectSameState(all);
    }
    expect((await taskIds()).split("\n").sort()).toEqual(before);
    // A leader of the first release drops what it does not know of a description.
    await eventuallyPasses(async () => {
      const { json } = await a.call({ path: "/nodes" });
      for (const { Description } of json as { Description: { Release: object } }[])
        expect(Description.Release).toMatchObject({ StateFormat: STATE_FORMAT });
    });
  });
});
