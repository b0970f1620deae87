// The order that clones the volumes of a takeover or a move, through the leader's real loops.
import { describe, expect, test } from "vitest";

import { abortable } from "../../shared/async/signals.js";
import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { N2, type OperationWorld } from "../backups/operation-world.js";
import { StandbyWorld } from "./standby-world.js";

const ONE_GROUP = { services: { db: { a: {}, b: {} } } };
const ONE_ORDER = ["clone a.scratch,b.scratch on n2"];

const cloneCalls = ({ ports }: OperationWorld): string[] =>
  ports.calls.filter((call) => call.startsWith("clone"));

/** The next order for clones makes only its first clone. */
function interruptClones({ ports }: OperationWorld, end: "fails" | "disconnects" | "hangs"): void {
  const carryOut = ports.inPool!;
  ports.inPool = async (node, order, context) => {
    if (order.kind !== "clone") return carryOut(node, order, context);
    ports.inPool = carryOut;
    await carryOut(node, { ...order, copies: order.copies.slice(0, 1) }, context);
    ports.onChange();
    if (end === "fails") throw new FailedPreconditionError("the engine has failed");
    if (end === "disconnects") throw new UnavailableError("the connection was lost");
    await abortable(new Promise(() => undefined), context.signal);
  };
}

describe("a takeover", () => {
  /** The standby has the text `sent`, and the primary `unsent`. */
  async function written(): Promise<StandbyWorld> {
    const site = await StandbyWorld.start();
    site.world.write("sent");
    await site.world.pass(10);
    site.world.write("unsent");
    return site;
  }
  const ON_STANDBY = ["n2 a=sent", "n2 b=sent"];

  test("clones all volumes with one order", async () => {
    const site = await written();
    await site.lose("n1");
    await site.world.pass(10);
    expect(cloneCalls(site.world)).toEqual(ONE_ORDER);
  });

  test("is tried again if its order fails after the first clone", async () => {
    const site = await written();
    const { world } = site;
    interruptClones(world, "fails");
    await site.lose("n1");
    await world.pass(10);
    expect(cloneCalls(world)).toEqual([...ONE_ORDER, ...ONE_ORDER]);
    expect(world.running).toEqual(["db on n2", "web on n2"]);
    expect(world.disks.slice(2)).toEqual(ON_STANDBY);
  });

  test("survives a change of leader after the first clone", async () => {
    const site = await written();
    const { world } = site;
    interruptClones(world, "hangs");
    await site.lose("n1");
    await world.pass(8);
    expect(world.disks.slice(2)).toEqual(["n2 a.scratch=sent"]);
    world.elect();
    await world.pass(10);
    expect(world.running).toEqual(["db on n2", "web on n2"]);
    expect(world.disks.slice(2)).toEqual(ON_STANDBY);
  });
});

describe("a move", () => {
  test("clones all volumes with one order", async () => {
    const { world } = await StandbyWorld.start(ONE_GROUP);
    expect(await world.run("move", { nodeId: N2 })).toMatch(/^completed/);
    expect(cloneCalls(world)).toEqual(ONE_ORDER);
  });

  test("changes nothing if its order fails after the first clone", async () => {
    const { world } = await StandbyWorld.start(ONE_GROUP);
    interruptClones(world, "fails");
    expect(await world.run("move", { nodeId: N2 })).toMatch(/^failed: .*the engine has failed/);
    await world.pass(5);
    expect([world.running, world.disks]).toEqual([["db on n1"], ["n1 a=old", "n1 b=old"]]);
  });

  test("repeats an order whose connection is lost after the first clone", async () => {
    const { world } = await StandbyWorld.start(ONE_GROUP);
    world.ports.during("hold", () => world.write("last"));
    interruptClones(world, "disconnects");
    expect(await world.run("move", { nodeId: N2 })).toMatch(/^completed/);
    expect(cloneCalls(world)).toEqual([...ONE_ORDER, ...ONE_ORDER]);
    expect(world.disks).toEqual(["n2 a=last", "n2 b=last"]);
  });

  test("does not use the first clone of a former leader, which lacks later writes", async () => {
    const { world } = await StandbyWorld.start(ONE_GROUP);
    interruptClones(world, "hangs");
    await world.run("move", { nodeId: N2 });
    expect(world.disks.slice(2)).toEqual(["n2 a.scratch=old"]);
    world.ports.during("round", () => world.write("later"));
    world.elect();
    await world.pass(10);
    expect([world.running, world.disks]).toEqual([["db on n2"], ["n2 a=later", "n2 b=later"]]);
  });
});
