/** Runs what the messages about volumes advise, as printed. Each command must end its situation, and change nothing else. */
import { Readable } from "node:stream";

import { beforeEach, describe, expect, test, vi } from "vitest";

import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { OperationWorld } from "../../../test/backups/operation-world.js";
import { checkedCommands, runAdvice } from "../../../test/setup/advice.js";
import { runSkep } from "../../../test/setup/run-skep.js";
import { SleepingClock } from "../../../test/setup/sleeping-clock.js";
import { volumeLosses } from "../../cluster/core/cluster-health.js";

let world: OperationWorld;

const skep = (line: string) => world.skep(line);
const { refusal, succeed } = checkedCommands(skep);

function taskOf(slot: number) {
  return world.view
    .tasksOfSlot(world.view.serviceByName("db")!.id, slot)
    .find(({ desired }) => desired === "running")!;
}

/** The node of the replica and the text of its volume, or its task's state. */
function replica(slot: number): string {
  const { nodeId = "", status } = taskOf(slot);
  if (status.state !== "running" || world.view.node(nodeId as NodeId)?.status.state !== "ready")
    return "waits";
  return `${nodeId} ${world.ports.find(nodeId, "data")?.text}`;
}

function write(node: string, text: string): void {
  world.ports.find(node, "data")!.text = text;
}

// The first replica's key is also the name of the other's volume, so advice for it is the easiest to get wrong.
describe.each([
  { slot: 1, key: "data", home: "n1", other: 2, otherKey: "data@db.2" },
  { slot: 2, key: "data@db.2", home: "n2", other: 1, otherKey: "data" },
])("for the volume $key of one of two replicas", ({ home, key, other, otherKey, slot }) => {
  /** Each replica has the backup `saved`, the kept copy `kept`, and the current copy `new`. */
  beforeEach(async () => {
    world = await OperationWorld.startWithApi();
    await succeed(
      "service create -d --no-resolve-image --update-monitor 1ms --name db --replicas 2 --replicas-max-per-node 1 --mount src=data,dst=/data --label skep.backup.data.keep=all db",
    );
    for (const node of ["n1", "n2"]) write(node, "saved");
    await succeed("backup run data");
    for (const node of ["n1", "n2"]) write(node, "kept");
    await succeed(`backup restore ${key} ${otherKey}`);
    for (const node of ["n1", "n2"]) write(node, "new");
    const { id } = taskOf(other);
    return () => {
      expect([taskOf(other).id, replica(other)]).toEqual([id, `n${other} new`]);
    };
  });

  async function moveAwayAndLose(): Promise<void> {
    await succeed(`volume move --stop --node ${home} --to n3 ${key}`);
    await world.setState("n3", "down");
    await succeed("node rm --force n3");
  }

  test("explain restores it while its node is down", async () => {
    await world.setState(home, "down");
    await runAdvice(await succeed("service explain db"), "backup restore", skep);
    expect(replica(slot)).toBe("n3 saved");
  });

  test("node rm restores it", async () => {
    await world.setState(home, "down");
    await runAdvice(await succeed(`node rm --force ${home}`), "backup restore", skep);
    expect(replica(slot)).toBe("n3 saved");
  });

  test.each([
    ["backup restore", "saved"],
    ["volume revert", "kept"],
  ])("its waiting task names a %s", async (command, text) => {
    await moveAwayAndLose();
    await runAdvice(await succeed("service ps --no-trunc db"), command, skep);
    expect(replica(slot)).toMatch(new RegExp(` ${text}$`));
  });

  test("a refused move restores it", async () => {
    await world.setState(home, "down");
    const { stderr } = await skep(`volume move --node ${home} --to n3 ${key}`);
    await runAdvice(stderr, "backup restore", skep);
    expect(replica(slot)).toBe("n3 saved");
  });

  test("a drain moves it", async () => {
    await runAdvice(await succeed(`node drain ${home}`), "volume move", skep, { NODE: "n3" });
    expect(replica(slot)).toBe("n3 new");
  });

  test("the removal of its host moves it, or restores it", async () => {
    const lossesOf = async (node: string): Promise<string> => {
      const { json } = await world.api!.get("/skep/v1/volumes");
      return volumeLosses([node], json as ClusterVolume[]).join("\n");
    };
    await runAdvice(await lossesOf(home), "volume move", skep, { NODE: "n3" });
    expect(replica(slot)).toBe("n3 new");
    await world.setState("n3", "down");
    await runAdvice(await lossesOf("n3"), "backup restore", skep);
    expect(replica(slot)).toMatch(/ saved$/);
  });

  test("the removal of its host saves its kept copy", async () => {
    const { json } = await world.api!.get("/skep/v1/volumes");
    const losses = volumeLosses([home], json as ClusterVolume[]).join("\n");
    const emptyArchive = Readable.from([Buffer.alloc(1024)]);
    const read = vi.spyOn(world.ports, "read").mockResolvedValue(emptyArchive);
    await runAdvice(losses, "volume backup", skep, { FILE: "-" });
    const [node, { name }] = read.mock.calls[0]!;
    expect(world.ports.find(node, name)).toMatchObject({ node: home, text: "kept" });
  });

  test("a restore on which the service fails reverts it", async () => {
    world.crashesOn = "n3" as NodeId;
    await runAdvice(await refusal(`backup restore --node n3 ${key}`), "volume revert", skep);
    expect(replica(slot)).toBe(`${home} new`);
  });

  test.each([
    ["volume cancel", `volume rm --node ${home} ${key}.kept`],
    ["backup cancel", `backup restore ${key}`],
  ])("a refusal during an operation names a %s", async (command, line) => {
    for (const [name, node] of [
      [otherKey, "n4"],
      [key, "n3"],
    ]) {
      world.ports.hang("download");
      await succeed(`backup restore -d --node ${node} ${name}`);
    }
    const { name } = world.ports.disks.find((disk) => disk.node === home && disk.text === "kept")!;
    await runAdvice(await refusal(line.replace(`${key}.kept`, name)), command, skep);
    expect([world.result(key), world.result(otherKey)]).toEqual([
      "failed: it was cancelled; no data was changed",
      expect.not.stringContaining("cancelled"),
    ]);
  });
});

describe("for a service with one replica", () => {
  const CREATE = "service create -d --no-resolve-image --update-monitor 1ms";

  beforeEach(async () => {
    world = await OperationWorld.startWithApi();
    await succeed(`${CREATE} --name db --mount src=data,dst=/data db`);
    write("n1", "new");
  });

  test("volumes on two nodes are brought together", async () => {
    await succeed(
      `${CREATE} --name logs --constraint node.hostname==n2 --mount src=log,dst=/log logs`,
    );
    await succeed("service update -d --constraint-rm node.hostname==n2 logs");
    await succeed("service update -d --mount-add src=data,dst=/data logs");
    await world.pass(10);
    await runAdvice(await succeed("service explain logs"), "volume move", skep);
    expect(world.running).toHaveLength(2);
    expect(replica(1)).toMatch(/ new$/);
  });

  test("a volume follows a constraint", async () => {
    await succeed("service rm db");
    await succeed(
      `${CREATE} --name db2 --constraint node.hostname==n2 --mount src=data,dst=/data db`,
    );
    await runAdvice(await succeed("service explain db2"), "volume move", skep, { NODE: "n2" });
    expect([world.running.length, world.disks]).toEqual([1, ["n2 data=new"]]);
  });

  test("a restore gives up a lost volume without backups", async () => {
    await succeed(
      "service update --label-add skep.backup.data.keep=all --mount-add src=cache,dst=/cache db",
    );
    await succeed("backup run data");
    await world.setState("n1", "down");
    const { stderr, stdout } = await skep("backup restore --node n2 data");
    await runAdvice(stdout + stderr, "node rm", skep);
    await world.pass(10);
    expect(replica(1)).toBe("n2 new");
  });

  test("a service that its policy does not restart is started after a restore", async () => {
    await succeed(
      "service update --restart-condition none --label-add skep.backup.data.keep=all db",
    );
    await succeed("backup run data");
    await world.setState("n1", "down");
    await runAdvice(await succeed("backup restore --node n2 data"), "service update", skep);
    expect(replica(1)).toBe("n2 new");
  });

  test("a restore that goes on after Ctrl-C is cancelled", async () => {
    await succeed("service update -d --label-add skep.backup.data.keep=all db");
    await succeed("backup run data");
    const control = new AbortController();
    world.ports.hang("download");
    const clock = new SleepingClock(async () => {
      await world.pass(1);
      control.abort(new Error("interrupted"));
    });
    const options = { socketPath: world.api!.socketPath, clock, interrupted: control.signal };
    const { stderr } = await runSkep(["backup", "restore", "data"], options);
    await runAdvice(stderr, "backup cancel", skep);
    expect([world.result("data"), replica(1)]).toEqual([
      "failed: it was cancelled; no data was changed",
      "n1 new",
    ]);
  });

  test("an archive beside a volume in use is chosen", async () => {
    const { stderr } = await world.skep("volume restore --node n3 data -", { input: "archive" });
    await runAdvice(stderr, "volume revert", skep);
    expect(replica(1)).toBe("n3 archive");
  });
});

describe("for replicated data", () => {
  beforeEach(async () => {
    world = await OperationWorld.startWithApi();
    const policy = ["replicated=true", "dump=dump", "load=load", "keep=all"]
      .map((setting) => `--label skep.backup.data.${setting}`)
      .join(" ");
    await succeed(
      `service create -d --no-resolve-image --update-monitor 1ms --name db --replicas 2 --replicas-max-per-node 1 --mount src=data,dst=/data ${policy} db`,
    );
    for (const text of ["first", "second"]) {
      world.ports.live = text;
      await succeed("backup run data");
    }
    world.ports.live = "new";
  });

  test("a restore names its revert", async () => {
    await runAdvice(await succeed("backup restore data"), "volume revert", skep);
    expect(world.ports.live).toBe("new");
  });

  test("a restore that cannot keep the present content goes on with the same backup", async () => {
    world.ports.refuse("upload on n1");
    world.ports.refuse("upload on n2");
    await runAdvice(await refusal("backup restore --id 00000001 data"), "backup restore", skep);
    expect(world.ports.live).toBe("first");
  });

  test.each([
    ["backup restore", "second"],
    ["backup run", "partial"],
  ])("an unfinished restore is settled by a %s", async (command, text) => {
    world.ports.refuse("overwrite");
    await refusal("backup restore data");
    await runAdvice(await succeed("backup ls"), command, skep);
    expect(world.ports.live).toBe(text);
    expect(await succeed("backup ls")).not.toContain("unfinished");
  });
});

describe("for a volume without backups, explain", () => {
  beforeEach(async () => {
    world = await OperationWorld.startWithApi();
  });
  const create = () =>
    succeed("service create -d --no-resolve-image --name db --mount src=data,dst=/data db");

  test("names the manual's page while its node is down", async () => {
    await create();
    expect(await succeed("service explain db")).not.toContain("skep docs");
    await world.setState("n1", "down");
    expect(await succeed("service explain db")).toContain("when-the-node-is-not-available`");
  });

  test("shows no id for the removed node on which a task has failed", async () => {
    world.crashesOn = "n1" as NodeId;
    await create();
    await world.setState("n1", "down");
    await succeed("node rm --force n1");
    expect(await succeed("service explain db")).toContain("db.1 failed on a removed node: ");
  });
});

test.each(["pause", "rollback"])(
  "an update that pins a service away from its volume advises the move, with the action %s",
  async (action) => {
    world = await OperationWorld.startWithApi();
    await succeed(
      `service create -d --no-resolve-image --update-monitor 1ms --update-failure-action ${action} --name db --constraint node.hostname==n1 --mount src=data,dst=/data db`,
    );
    write("n1", "rows");
    const { id } = taskOf(1);
    const pin =
      "service update --constraint-rm node.hostname==n1 --constraint-add node.hostname==n2 db";
    const message = await refusal(pin);
    if (action === "pause") await runAdvice(message, "service rollback", skep);
    await runAdvice(message, "service update", skep);
    expect(taskOf(1).id).toBe(id);
    await runAdvice(message, "volume move", skep);
    await succeed(pin);
    expect(replica(1)).toBe("n2 rows");
  },
);
