/** `skep volume rm` reports what it has done to a volume with a standby, through whichever manager. */
import { expect, test } from "vitest";

import { LEADER_TIMEOUT_MS } from "../../manager/leader/forward/leader-timeout.js";
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import { actAsFollower } from "../setup/follower.js";
import { RecordsWorld } from "./records-world.js";

const KEPT = "a.kept-former01";

/** With a kept copy, the volume's name means another copy once the current one is gone. */
async function startWithKeptCopy(): Promise<RecordsWorld> {
  const site = await RecordsWorld.startWithStandby();
  const { world } = site;
  const { frame, id: serviceId, revision } = world.view.serviceByName("db")!;
  const scaled = { ...frame, Mode: { Replicated: { Replicas: 0 } } };
  await world.apply({ kind: "update-service", serviceId, revision, frame: scaled });
  world.ports.disks.push({ node: "n1", id: "former01", name: KEPT, text: "kept", labels: {} });
  world.ports.onChange();
  await world.pass(10);
  expect(site.volume().copies).toHaveLength(2);
  return site;
}

async function expectRemoval(site: RecordsWorld): Promise<void> {
  const { world } = site;
  expect(await world.skep("volume rm --yes a")).toMatchObject({ status: 0, stderr: "" });
  await world.pass(10);
  expect(site.volume().standby?.node).toBeUndefined();
  expect(site.volume().copies).toMatchObject([{ name: KEPT, role: "kept" }]);
  expect(world.ports.disks).toMatchObject([{ name: KEPT }]);
}

/** The first leader is lost with its answer, so the next one gets the request again. */
function forwardTwice({ world }: RecordsWorld): void {
  actAsFollower(world.api!, async (deliver) => {
    await deliver();
    await world.pass(2);
    return await deliver();
  });
}

test("the leader removes the current copy with its snapshots", async () => {
  const site = await startWithKeptCopy();
  await expectRemoval(site);
  expect(site.drops).toContain("n2");
});

test("a follower leaves only the snapshots to the leader", async () => {
  const site = await startWithKeptCopy();
  actAsFollower(site.world.api!, (deliver) => site.world.pass(2).then(deliver));
  await expectRemoval(site);
  expect(site.drops).toContain("n2");
});

test("the next leader confirms that the snapshots were given up", async () => {
  const site = await startWithKeptCopy();
  forwardTwice(site);
  await expectRemoval(site);
  expect(site.drops).toContain("n2");
});

test("the next leader confirms a removal in a restored state", async () => {
  const site = await startWithKeptCopy();
  await site.restoreState("n4");
  await site.world.pass(2);
  forwardTwice(site);
  await expectRemoval(site);
});

test("a slow removal leaves the leader its whole timeout", async () => {
  const site = await startWithKeptCopy();
  const { world } = site;
  const { onChange } = world.ports;
  world.ports.onChange = () => void world.pass(10).then(onChange);
  const timeouts: number[] = [];
  actAsFollower(world.api!, (deliver, timeoutMs) => {
    timeouts.push(timeoutMs);
    return deliver();
  });
  expect(await world.skep("volume rm --yes a")).toMatchObject({ status: 0 });
  expect(timeouts).toEqual([LEADER_TIMEOUT_MS]);
});

test("without a leader, the error says that the copy is gone", async () => {
  const { world } = await startWithKeptCopy();
  actAsFollower(world.api!, () => Promise.reject(new NoLeaderError("there is no leader")));
  const { status, stderr } = await world.skep("volume rm --yes a");
  expect(world.ports.disks).toMatchObject([{ name: KEPT }]);
  expect(stderr).toContain("volume a was removed from n1, but its snapshots may remain");
  expect(stderr).toContain("there is no leader");
  expect(status).toBe(1);
});
