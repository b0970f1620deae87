// The fence of `skepd` with the real renewer, on a kernel in memory.
import { expect, test } from "vitest";

import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { macOf } from "../../shared/model/mac-address.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { Lease } from "../../worker/volumes/fence/core/fence-state.js";
import type { Renewer } from "../../worker/volumes/fence/host-fence.js";
import { LeaseRenewer } from "../../worker/volumes/fence/renewer/lease-renewer.js";
import { FencedHost, NEVER, poolWith } from "./fence-fixture.js";
import { MemoryGates } from "./memory-gates.js";

const PRIMARY = "primary" as NodeId;
const FIRST: Lease = { id: "first", standbyId: "b" as NodeId, address: "b:2377" };
const SECOND: Lease = { id: "second", standbyId: "c" as NodeId, address: "c:2377" };
const ADDRESS = "10.0.0.2";
const MAC = macOf([ADDRESS]);
const RECOVERED = { replications: [], currentCopies: [] };

async function setUp(lease?: Lease) {
  const clock = new ManualClock();
  const gates = new MemoryGates(clock);
  const granting = new Set(lease && [lease.id]);
  const ask = (_: unknown, { leaseIds }: { leaseIds: readonly string[] }) =>
    Promise.resolve({ grantedIds: leaseIds.filter((id) => granting.has(id)), revoked: [] });
  const process: { renewer?: LeaseRenewer | undefined; end?: AbortController; isBroken?: true } =
    {};
  const kill = (): void => {
    process.end?.abort();
    process.renewer = undefined;
  };
  const renewer: Renewer = {
    async apply(plan) {
      if (process.isBroken) throw new Error("nft refused");
      if (process.renewer === undefined) {
        process.renewer = await LeaseRenewer.open({
          kernel: gates,
          ask,
          clock,
          logger: silentLogger,
        });
        void process.renewer.run((process.end = new AbortController()).signal);
      }
      return await process.renewer.apply(plan);
    },
    async remove() {
      kill();
      await gates.write([]);
    },
  };
  const host = new FencedHost(PRIMARY, clock, () => renewer);
  host.setPool(poolWith(PRIMARY, lease));
  await host.startDaemon();
  const passed = new Set<boolean>();
  gates.onChange = () => passed.add(gates.passes(MAC));
  /** @returns whether the task's frames have passed, at each change of the kernel during this time, and after it */
  const passesFor = async (ms: number): Promise<boolean[]> => {
    passed.clear();
    await clock.advance(ms);
    return [...passed.add(gates.passes(MAC))];
  };
  const start = async (): Promise<TaskId> => {
    const id = host.assign("task", [ADDRESS]);
    await host.engine.start(id, NEVER);
    await clock.advance(2_000);
    return id;
  };
  const restart = async (): Promise<void> => {
    await host.stopDaemon();
    kill();
    await host.startDaemon();
  };
  return { clock, gates, granting, host, passesFor, process, restart, start };
}

test("a running task comes under its first lease only at the first grant", async () => {
  const { granting, host, passesFor, start } = await setUp();
  await start();
  host.setPool(poolWith(PRIMARY, FIRST));
  expect(await passesFor(20_000)).toEqual([true]);
  expect(host.fence.isInForce(FIRST.id)).toBe(false);
  granting.add(FIRST.id);
  expect(await passesFor(2_500)).toEqual([true]);
  expect(host.fence.isInForce(FIRST.id)).toBe(true);
  granting.clear();
  expect(await passesFor(6_000)).toEqual([true, false]);
});

test("a change of the standby drops no frame, and the former lease then opens nothing", async () => {
  const { granting, host, passesFor, start } = await setUp(FIRST);
  await start();
  host.setPool(poolWith(PRIMARY, SECOND));
  expect(await passesFor(20_000)).toEqual([true]);
  expect([FIRST, SECOND].map(({ id }) => host.fence.isInForce(id))).toEqual([false, false]);
  granting.add(SECOND.id);
  expect(await passesFor(2_500)).toEqual([true]);
  expect(host.fence.isInForce(SECOND.id)).toBe(true);
  granting.delete(SECOND.id);
  expect(await passesFor(6_000)).toEqual([true, false]);
});

test("a new task is behind its gate when its container starts", async () => {
  const { gates, granting, host, start } = await setUp(FIRST);
  granting.clear();
  const passedAtStart: boolean[] = [];
  host.onStart = () => passedAtStart.push(gates.passes(MAC));
  await start();
  expect(passedAtStart).toEqual([false]);
});

test("a task does not start while its gate cannot be written, or if it cannot have one", async () => {
  const { host, process } = await setUp(FIRST);
  const onHost = host.assign("on-host", [], { Networks: [{ Target: "host" }] });
  await expect(host.engine.start(onHost, NEVER)).rejects.toThrow("it uses the host's network");
  process.isBroken = true;
  const starting = host.engine.start(host.assign("task", [ADDRESS]), NEVER);
  await expect(starting).rejects.toThrow(EngineUnavailableError);
  expect(host.containers.size).toBe(0);
});

test("a broken renewer does not hold up a task without a leased copy", async () => {
  const { host, process } = await setUp(FIRST);
  process.isBroken = true;
  const Mounts = [{ Type: "volume" as const, Source: "other", Target: "/data" }];
  await host.engine.start(host.assign("task", [ADDRESS], { ContainerSpec: { Mounts } }), NEVER);
  expect(host.containers.size).toBe(1);
});

test("restarts of skepd and the renewer drop no frame, and leave the lease in force", async () => {
  const { host, passesFor, restart, start } = await setUp(FIRST);
  await start();
  await restart();
  expect(await passesFor(10_000)).toEqual([true]);
  expect(host.fence.isInForce(FIRST.id)).toBe(true);
});

test("after a recovery, an unassigned task stays cut off through a restart until it has ended", async () => {
  const { clock, gates, granting, host, passesFor, restart, start } = await setUp(FIRST);
  const id = await start();
  granting.clear();
  await clock.advance(6_000);
  host.setPool(RECOVERED);
  host.tasks.clear();
  host.volumes = { Volumes: {} };
  await restart();
  expect(await passesFor(10_000)).toEqual([false]);
  await host.engine.stop(id, { graceMs: 0 }, NEVER);
  await clock.advance(1_000);
  expect(gates.isGated(MAC)).toBe(false);
});

test("a task that starts after a recovery on the former copy is cut off", async () => {
  const { clock, granting, host, passesFor, start } = await setUp(FIRST);
  await clock.advance(1_000);
  granting.clear();
  host.setPool(RECOVERED);
  await clock.advance(6_000);
  await start();
  expect(await passesFor(5_000)).toEqual([false]);
});

test("a copy that is current without a lease has no fence, and a host without copies has no renewer", async () => {
  const { clock, gates, host, process, start } = await setUp(FIRST);
  await start();
  host.setPool(poolWith(PRIMARY));
  await clock.advance(0);
  expect(gates.isGated(MAC)).toBe(false);
  host.setPool(RECOVERED);
  await clock.advance(0);
  expect([process.renewer, clock.pending]).toEqual([undefined, 0]);
});

test("the renewer of a standby runs before its takeover, and writes nothing until then", async () => {
  const { clock, gates, host, process } = await setUp();
  host.setPool(RECOVERED);
  await clock.advance(0);
  const received = poolWith("lost" as NodeId, { ...FIRST, standbyId: PRIMARY });
  host.setPool({ ...received, currentCopies: [] });
  await clock.advance(0);
  const { renewer } = process;
  expect(renewer).toBeDefined();
  let writes = 0;
  gates.onChange = () => writes++;
  await clock.advance(10_000);
  expect(writes).toBe(0);

  for (const lease of [undefined, SECOND]) {
    host.setPool(poolWith(PRIMARY, lease));
    await clock.advance(0);
  }
  expect(process.renewer).toBe(renewer);
});

test.each([
  ["has no assignment", (host: FencedHost) => host.tasks.clear()],
  ["cannot be fenced", (host: FencedHost) => host.assign("task", [])],
])("a lease is not in force while a running task %s", async (_, change) => {
  const { clock, granting, host, start } = await setUp();
  const id = await start();
  change(host);
  granting.add(FIRST.id);
  host.setPool(poolWith(PRIMARY, FIRST));
  await clock.advance(5_000);
  expect(host.fence.isInForce(FIRST.id)).toBe(false);
  await host.engine.stop(id, { graceMs: 0 }, NEVER);
  await clock.advance(1_000);
  expect(host.fence.isInForce(FIRST.id)).toBe(true);
});

test("closing cuts the tasks off at once, although the lease could be renewed", async () => {
  const { gates, host, passesFor, start } = await setUp(FIRST);
  await start();
  await host.fence.close();
  expect(gates.passes(MAC)).toBe(false);
  expect(await passesFor(5_000)).toEqual([false]);
  expect(host.fence.isInForce(FIRST.id)).toBe(true);
});

test("a host whose probe has failed at its start can fence tasks once the cause has passed", async () => {
  const { clock, host } = await setUp();
  await host.stopDaemon();
  host.whyNoFence = "nft is busy";
  await host.startDaemon();
  await clock.advance(90_000);
  expect(host.fence.describe({})).toEqual({ Unavailable: "nft is busy" });
  host.whyNoFence = undefined;
  await clock.advance(60_000);
  expect(host.fence.describe({})).toEqual({});
});
