/** Sequences that endanger data and that few seeds reach. The checks of the seeds run here too. */
import { describe, expect, test } from "vitest";

import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import {
  allOperations,
  allVolumes,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { isCommitted } from "../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import { cutHost } from "../cluster/faults.js";
import { createEmpty, followAdvice } from "./advice.js";
import { servicesThatWait } from "./checks/deviations.js";
import { loseAllHosts, switchOff } from "./random-events.js";
import { closeScene, openScene, type Scene } from "./scene.js";
import type { VolumeHost } from "./volume-host.js";
import { RECOVER_AFTER_MS, STOP_LIMIT_MS, type WorkloadName } from "./workloads.js";
import { World } from "./world.js";

interface Stage extends Scene {
  /** The host of the first volume. */
  readonly home: VolumeHost;
  readonly other: VolumeHost;
  /** Carries out an operation on the first volume, which must complete. */
  readonly complete: (
    operation: OperationRequest["operation"],
    flags?: Partial<OperationRequest>,
  ) => Promise<void>;
}

/** For a host to be seen as down, and for a recovery. */
const OUTAGE_MS = RECOVER_AFTER_MS + 20_000;

/** Each volume with a policy has a backup, and newer writes. */
async function play(workload: WorkloadName, steps: (stage: Stage) => Promise<void>): Promise<void> {
  const world = new World({ seed: workload, managers: 2, workers: 3 });
  const scene = await openScene(world, [workload]);
  const volumes = allVolumes(world.view);
  const first = volumes.find(({ slots }) => slots.includes(`${workload}.1`)) ?? volumes[0];
  const complete: Stage["complete"] = async (operation, flags) => {
    const request = { operation, volumes: [first!.key], ...flags } as OperationRequest;
    const ended = await scene.user.carryOut(request);
    expect(world.violation).toBeUndefined();
    expect(ended?.result, ended?.message).toBe("completed");
  };
  for (const { key, policy } of volumes) if (policy) await complete("backup", { volumes: [key] });
  const isVerified = (): boolean =>
    allOperations(world.view).length === 0 &&
    world.copies.every(({ name }) => !name.includes(".scratch-"));
  expect(await world.until(isVerified, OUTAGE_MS)).toBe(true);
  await world.advance(2_000);
  const home = world.host(first!.copies[0]!.hostname);
  const other = world.hosts.findLast((host) => host.copies.length === 0) ?? home;
  await steps({ ...scene, home, other, complete });
  await closeScene(scene);
  expect(world.violation).toBeUndefined();
}

function recoveries({ ended }: World): readonly string[] {
  return ended.filter(({ by }) => by === "recovery").map(({ result }) => result);
}

function moveTo({ worker: { nodeId } }: VolumeHost, key: string): OperationRequest {
  return { operation: "move", volumes: [key], nodeId, mayStop: true };
}

/** The checks allow a user who follows the advice to end with an empty volume. This does not. */
function expectSameDataInTheEnd({ current, world }: Scene): void {
  const before = current.all.map(({ content }) => content.root);
  world.events.on("settled", () => {
    expect(world.violation).toBeUndefined();
    const present = current.all.filter((copy) => world.copies.includes(copy));
    expect(present.map(({ content }) => content.root)).toEqual(before);
  });
}

async function outage(world: World, host: VolumeHost): Promise<void> {
  const switchOn = switchOff(world, host);
  await world.advance(OUTAGE_MS);
  switchOn();
}

describe("a recovery", () => {
  test("restores a group together, and keeps the copies of a host that was only cut off", () =>
    play("db", async ({ complete, home, world }) => {
      const originals = home.copies;
      const reconnect = cutHost(world.cluster, home.name);
      await world.advance(OUTAGE_MS);
      expect(recoveries(world)).toEqual(["completed"]);
      reconnect();
      await world.advance(20_000);
      await complete("revert");
      expect(home.running()[0]?.copies).toEqual(originals);
    }));

  test("is undone when the host returns, if the service cannot start elsewhere", () =>
    play("db", async ({ home, world }) => {
      const originals = home.copies;
      world.events.on("settled", () => expect(home.running()[0]?.copies).toEqual(originals));
      for (const host of world.hosts) if (host !== home) host.worker.engine.disk = "full";
      await outage(world, home);
      expect(recoveries(world)).toEqual(["failed"]);
    }));

  test("does not begin for a host that has joined again", () =>
    play("notes", async ({ home, user, world }) => {
      await user.joinAgain(home);
      await world.advance(OUTAGE_MS);
      expect(recoveries(world)).toEqual([]);
    }));

  test("does not begin for one of a service's two volumes", () =>
    play("site", async ({ home, world }) => {
      await outage(world, home);
      expect(recoveries(world)).toEqual([]);
    }));

  test("does not begin for a host that was drained", () =>
    play("notes", async ({ home, user, world }) => {
      await user.setAvailability(home, "drain");
      await world.advance(3_000);
      await outage(world, home);
      expect(recoveries(world)).toEqual([]);
    }));
});

describe("no task starts empty while its volume has a backup", () => {
  test("if a neighbour has two replicas", () =>
    play("files", async (stage) => {
      const { home, user, world } = stage;
      expectSameDataInTheEnd(stage);
      home.destroy();
      await user.removeFormerNodes();
      await world.advance(OUTAGE_MS);
      expect(servicesThatWait(world).some((reason) => reason.startsWith("files:"))).toBe(true);
    }));

  test("and the advice gives each host of a global service or job its own", () =>
    play("agent", async (stage) => {
      const { user, world } = stage;
      const roots = (): string[] =>
        world.copies.map(({ content, host, name }) => `${host} ${name} ${content.root}`).sort();
      const before = roots();
      await user.backUpState();
      await loseAllHosts(stage);
      await world.advance(1_000);
      for (const reason of servicesThatWait(world)) await followAdvice(world, user, reason);
      expect(roots()).toEqual(before);
    }));

  test.each(["standby", "import", "report"] as const)(
    "after the loss of all hosts: %s",
    (workload) =>
      play(workload, async (stage) => {
        expectSameDataInTheEnd(stage);
        await stage.user.backUpState();
        await loseAllHosts(stage);
        await stage.user.forceUpdate(workload);
        await stage.world.advance(OUTAGE_MS);
      }),
  );
});

test("a slot that has started empty during a restore keeps that copy when the removed host joins again", () =>
  play("site", async ({ home, user, world }) => {
    const original = home.find("site-cache")!;
    await user.removeNode(home.worker.nodeId);
    const id = await user.begin({ operation: "restore", volumes: ["site-uploads"] });
    const newHost = (): VolumeHost | undefined =>
      world.hosts.find((host) => host !== home && host.running().length > 0);
    expect(await world.until(() => newHost() !== undefined, OUTAGE_MS, 10)).toBe(true);
    const [container] = newHost()!.running();
    await user.joinAgain(home);
    expect(allOperations(world.view)).toMatchObject([{ id }]);
    await world.advance(OUTAGE_MS);
    expect(servicesThatWait(world)).toEqual([]);
    expect(newHost()?.running()).toEqual([container]);
    expect(home.copies).toContain(original);
  }));

describe("a move", () => {
  test("stops one slot, takes its last writes along, and removes the original", () =>
    play("standby", async ({ complete, home, other }) => {
      await complete("move", { nodeId: other.worker.nodeId, mayStop: true });
      expect(home.copies).toEqual([]);
      expect(other.running()).toHaveLength(1);
    }));

  test("leaves no task that starts on the original once its host is cut off", () =>
    play("plain", async ({ home, other, user, world }) => {
      await user.begin(moveTo(other, "plain"));
      const reconnects: (() => void)[] = [];
      world.cluster.store.watch(() => {
        if (isCommitted(allOperations(world.view)[0]))
          reconnects.push(cutHost(world.cluster, home.name));
      });
      await world.advance(16 * 60_000);
      expect(home.connectedMs).toBe(0);
      expect([home.running().length, other.running().length]).toEqual([0, 1]);
      for (const reconnect of reconnects) reconnect();
    }));

  test("that a restored state does not know leaves the volume with its backups", () =>
    play("db", async ({ complete, other, user, world }) => {
      const lineage = () =>
        world.repository.backups.findLast(({ key }) => key === "db-data")!.snapshot.lineage;
      const before = lineage();
      await user.backUpState();
      await complete("move", moveTo(other, "db-data"));
      await user.restoreState();
      await world.advance(OUTAGE_MS);
      // A request is refused while a scheduled backup runs.
      await world.until(() => allOperations(world.view).length === 0, OUTAGE_MS);
      await complete("backup");
      expect(lineage()).toBe(before);
    }));

  test("is not undone by a state from the middle of it", () =>
    play("plain", async ({ other, user, world }) => {
      const id = await user.begin(moveTo(other, "plain"));
      const isCopying = (): boolean => allOperations(world.view)[0]?.step === "copying the volume";
      expect(await world.until(isCopying, OUTAGE_MS)).toBe(true);
      await user.backUpState();
      expect(await user.follow(id)).toMatchObject({ result: "completed" });
      await user.restoreState();
    }));
});

describe("after a restore of a state from before a recovery", () => {
  /** The host of the older copy is back, and that of the newer one is off. @returns a function that switches it on */
  async function restoreOlderState({ current, home, user, world }: Stage): Promise<() => void> {
    await user.backUpState();
    const switchHomeOn = switchOff(world, home);
    await world.advance(OUTAGE_MS);
    expect(recoveries(world)).toEqual(["completed"]);
    const switchNewerOn = switchOff(world, world.host(current.all[0]!.host));
    await user.restoreState();
    switchHomeOn();
    await world.advance(OUTAGE_MS);
    expect(world.violation).toBeUndefined();
    expect(home.running()).toEqual([]);
    return switchNewerOn;
  }

  test("a task waits for the host with the newer copy", () =>
    play("db", async (stage) => {
      const switchOn = await restoreOlderState(stage);
      const [newer] = stage.current.all;
      switchOn();
      await stage.world.advance(OUTAGE_MS);
      expect(stage.world.host(newer!.host).running()).toHaveLength(1);
    }));

  test("the older copy that a user chooses stays current when the newer one appears", () =>
    play("db", async (stage) => {
      const { home, user, world } = stage;
      const switchOn = await restoreOlderState(stage);
      await followAdvice(world, user, servicesThatWait(world)[0]!);
      expect(home.running()).toHaveLength(1);
      switchOn();
      await world.advance(OUTAGE_MS);
      expect(home.running()).toHaveLength(1);
    }));

  test("a move does not pass the older copy off as the newest", () =>
    play("db", async (stage) => {
      const { user, world } = stage;
      const switchOn = await restoreOlderState(stage);
      const free = world.hosts.find(({ copies }) => copies.length === 0)!;
      await world.until(() => allOperations(world.view).length === 0, OUTAGE_MS);
      expect(await user.carryOut(moveTo(free, "db-data"))).toBeUndefined();
      switchOn();
    }));
});

describe.each(["members", "slots"] as const)("a member of %s that has lost its volume", (name) => {
  /** The first member leaves a kept copy on its host, and is filled on another. @returns that one */
  async function moveOn({ current, home, user, world }: Stage): Promise<VolumeHost> {
    await user.removeNode(home.worker.nodeId);
    await world.advance(OUTAGE_MS);
    await user.joinAgain(home);
    await world.advance(OUTAGE_MS);
    const copies = allVolumes(world.view).flatMap((volume) => volume.copies);
    expect(copies.filter(({ role }) => role === "kept")).toMatchObject([{ hostname: home.name }]);
    return world.host(current.all.find(({ labels }) => labels["skep.slot"] === `${name}.1`)!.host);
  }

  test("is filled by the other, and keeps its former copy", () =>
    play(name, async (stage) => {
      const { home, user, world } = stage;
      const [kept] = home.copies;
      (await moveOn(stage)).destroy();
      await user.removeFormerNodes();
      await world.advance(OUTAGE_MS);
      expect(servicesThatWait(world)).toEqual([]);
      expect(home.copies).toContain(kept);
    }));

  test("waits for the user if its kept copy is the last one, and returns to it", () =>
    play(name, async (stage) => {
      const { home, user, world } = stage;
      const [kept] = home.copies;
      await moveOn(stage);
      const lost = world.hosts.filter((host) => host !== home);
      for (const host of lost) host.destroy();
      await world.advance(OUTAGE_MS);
      await user.removeFormerNodes();
      for (const host of lost) await user.joinAgain(host);
      await world.advance(OUTAGE_MS);
      expect(servicesThatWait(world)).toEqual([expect.stringContaining("return to a kept copy")]);
      world.events.on("settled", () => expect(home.running(kept)).toHaveLength(1));
    }));
});

test("a lost member stays off the volume of the other, whose host is the only one left", () =>
  play("members", async ({ home, user, world }) => {
    const free = world.hosts.filter(({ copies }) => copies.length === 0);
    for (const host of free) await user.setAvailability(host, "drain");
    home.destroy();
    await world.advance(OUTAGE_MS);
    await user.removeFormerNodes();
    await world.advance(OUTAGE_MS);
    expect(world.violation).toBeUndefined();
    expect(servicesThatWait(world)).toEqual([expect.stringContaining("volume of another member")]);
  }));

describe("a backup", () => {
  test("lets the services start again without a manager", () =>
    play("db", async ({ home, user, world }) => {
      await user.begin({ operation: "backup", volumes: ["db-data"] });
      expect(await world.until(() => home.running().length === 0, OUTAGE_MS)).toBe(true);
      world.cluster.elect("none");
      await world.advance(STOP_LIMIT_MS);
      expect(home.running()).toHaveLength(1);
      world.cluster.elect(1);
    }));

  test("is not prolonged by the hold of a move that was cancelled", () =>
    play("db", async ({ complete, home, other, user, world }) => {
      await user.begin(moveTo(other, "db-data"));
      expect(await world.until(() => home.holds.heldNames().length > 0, OUTAGE_MS, 1)).toBe(true);
      await user.cancel("db-data");
      await complete("backup");
    }));

  test("of an empty start displaces none of the lost content", () =>
    play("import", async ({ complete, home, user, world }) => {
      home.destroy();
      await user.removeFormerNodes();
      createEmpty(world, "`docker volume create import` on a node");
      await world.advance(1_000);
      await complete("backup");
      expect(world.repository.backups).toHaveLength(2);
    }));

  test("displaces all earlier ones but the last verified", () =>
    play("notes", async ({ complete, world: { repository } }) => {
      await complete("verify");
      repository.quality = "unusable";
      await complete("backup");
      await complete("backup");
      expect(repository.backups.map(({ quality }) => quality)).toEqual(["good", "unusable"]);
    }));
});
