/** Cluster settings take effect at once and survive a restart. */
import { beforeAll, expect, test } from "vitest";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { managerAddress } from "../../e2e/nodes.js";
import { useDaemons } from "../../e2e/shared-daemons.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { closedAddress } from "../../setup/closed-address.js";

const BACK_OFF = ["--back-off-free", "1", "--back-off-first", "10m", "--back-off-limit", "10m"];
const SHOWN = "{{json .Spec.Orchestration.RestartBackOff}}";
const CRASH = ["--restart-delay", "100ms", "none", "sh", "-c", "exit 3"];

const start = useDaemons();
let skepd: SkepdProcess;

beforeAll(async () => {
  skepd = await start("host-a");
  await skepd.init();
});

test("the restart back-off can be changed at runtime and survives a restart", async () => {
  const { skep } = skepd;

  async function expectBackOff(service: string): Promise<void> {
    await skep.output(["service", "create", "--detach", "--name", service, ...CRASH]);
    await eventuallyPasses(async () => {
      const explanation = await skep.output(["service", "explain", service]);
      expect(explanation).toMatch(
        /starts in \S+ \(waits 600s after 2 or more restarts in a row\)$/m,
      );
    });
  }

  async function currentBackOff(): Promise<unknown> {
    return JSON.parse(await skep.output(["swarm", "inspect", "--format", SHOWN])) as unknown;
  }

  expect(await currentBackOff()).toEqual({ FreeRestarts: 5, First: 1e9, Limit: 60e9 });
  await skep.output(["swarm", "update", ...BACK_OFF]);
  const set = { FreeRestarts: 1, First: 600e9, Limit: 600e9 };
  expect(await currentBackOff()).toEqual(set);
  await expectBackOff("before");

  await skepd.killAndStart();
  await eventuallyPasses(async () => {
    const Spec = { Orchestration: { RestartBackOff: set } };
    expect(await skepd.request("/swarm")).toMatchObject({ Spec });
  });
  await expectBackOff("after");

  await skep.output(["swarm", "update", "--back-off-limit", "1s", "--back-off-first", "1s"]);
  await eventuallyPasses(async () => {
    const explanation = await skep.output(["service", "explain", "before"]);
    expect(explanation).not.toMatch(/waits 600s/);
  });
});

test("an invalid value is refused with the valid range", async () => {
  const { code, stderr } = await skepd.skep.run([
    ...["swarm", "update", "--dispatcher-heartbeat", "1ms"],
  ]);
  expect({ code, stderr }).toMatchObject({ code: 1 });
  expect(stderr).toContain("invalid heartbeat period 1ms: it must be between 100ms and 1m");
});

test("options beside --force-new-cluster are applied, and the others keep their values", async () => {
  await using host = await SkepdProcess.init({ engine: "process", hostname: "host" });
  const { skep } = host;
  const relabel = async (Labels: object): Promise<unknown> => {
    const { Version } = await host.request<Swarm>("/swarm");
    await host.request(`/swarm/update?version=${Version.Index}`, { Labels });
    return (await host.request<Swarm>("/swarm")).Spec.Labels;
  };
  expect([await relabel({ a: "1" }), await relabel({})]).toEqual([{ a: "1" }, {}]);
  await relabel({ kept: "yes" });

  const force = ["swarm", "init", "--force-new-cluster"];
  const refused = await skep.run([...force, "--data-path-port=4790"]);
  expect(refused.stderr).toContain("--data-path-port cannot be changed with --force-new-cluster");
  const address = await closedAddress();
  const flags = ["--autolock", "--task-history-limit=1", "--availability=pause"];
  expect(await skep.output([...force, ...flags, "--listen-addr", address])).toContain("SWMKEY-1-");
  await skep.output(force);
  expect((await host.request<Swarm>("/swarm")).Spec).toMatchObject({
    Labels: { kept: "yes" },
    EncryptionConfig: { AutoLockManagers: true },
    Orchestration: { TaskHistoryRetentionLimit: 1 },
  });
  expect(await skep.output(["node", "ls", "--format", "{{.Availability}}"])).toBe("Pause");
  expect(await managerAddress(host)).toBe(address);
});
