/** A restored state does not know where directories have gone since. The checks of the seeds run here too. */
import { describe, expect, test } from "vitest";

import { followAdvice } from "./advice.js";
import { servicesThatWait } from "./checks/deviations.js";
import { switchOff } from "./random-events.js";
import { closeScene, openScene, type Scene } from "./scene.js";
import type { VolumeHost } from "./volume-host.js";
import { WORKLOADS } from "./workloads.js";
import { World } from "./world.js";

interface Stage extends Scene {
  /** The host on which the wiki has started. */
  readonly home: VolumeHost;
  readonly other: VolumeHost;
}

const NAMES = WORKLOADS.wiki.services.map(({ Name }) => Name!);
const SETTLE_MS = 20_000;

function hostsOfWiki({ hosts }: World): string[] {
  return hosts.filter((host) => host.running().length > 0).map(({ name }) => name);
}

async function play(
  backup: "before the deployment" | "after the deployment",
  steps: (stage: Stage) => Promise<void>,
): Promise<void> {
  const world = new World({ seed: "wiki", managers: 2, workers: 3 });
  const scene = await openScene(world, []);
  if (backup === "before the deployment") await scene.user.backUpState();
  await scene.user.deploy(WORKLOADS.wiki.services);
  await world.advance(SETTLE_MS);
  if (backup === "after the deployment") await scene.user.backUpState();
  const home = world.host(hostsOfWiki(world)[0]!);
  await steps({ ...scene, home, other: world.hosts.findLast((host) => host !== home)! });
  await closeScene(scene);
  expect(world.violation).toBeUndefined();
}

async function relocate({ user, world }: Scene, host: VolumeHost): Promise<void> {
  await user.relocate(NAMES, host);
  await world.advance(SETTLE_MS);
  expect(hostsOfWiki(world)).toContain(host.name);
}

async function restore({ user, world }: Scene): Promise<void> {
  await user.restoreState();
  await world.advance(SETTLE_MS);
  expect(world.violation).toBeUndefined();
}

describe("a state that is older than a relocation", () => {
  test("follows it, also with a replica that has not run on the new host", () =>
    play("after the deployment", async (stage) => {
      await stage.user.scale("wiki", 1);
      await relocate(stage, stage.other);
      await restore(stage);
      expect(stage.other.running().filter(({ service }) => service === "wiki")).toHaveLength(2);
      expect(hostsOfWiki(stage.world)).toEqual([stage.other.name]);
    }));

  test("stays on the first host if the service has returned there", () =>
    play("after the deployment", async (stage) => {
      await relocate(stage, stage.other);
      await relocate(stage, stage.home);
      await restore(stage);
      expect(hostsOfWiki(stage.world)).toEqual([stage.home.name]);
    }));

  test.each(["returns", "is passed over"])("waits for the new host, which %s", (end) =>
    play("after the deployment", async (stage) => {
      const { home, other, user, world } = stage;
      await relocate(stage, other);
      const switchOn = switchOff(world, other);
      await restore(stage);
      await world.advance(3 * SETTLE_MS);
      const [reason = ""] = servicesThatWait(world);
      expect(reason).toContain(`may have newer files on ${other.name}`);
      if (end === "is passed over") {
        await followAdvice(world, user, reason);
        await world.advance(SETTLE_MS);
        expect(hostsOfWiki(world)).toEqual([home.name]);
      }
      switchOn();
      await world.advance(SETTLE_MS);
      expect(hostsOfWiki(world)).toEqual([end === "returns" ? other.name : home.name]);
    }),
  );

  test("does not return to the first host when the new one is removed later", () =>
    play("after the deployment", async (stage) => {
      const { other, user, world } = stage;
      await relocate(stage, other);
      await restore(stage);
      await user.removeNode(other.worker.nodeId);
      await world.advance(SETTLE_MS);
      expect(servicesThatWait(world)[0]).toContain(`on node ${other.name}, which was removed`);
    }));
});

describe("a host that joined after the backup, and has the newer files", () => {
  /** The wiki starts on its former host, because nothing tells the restored state of the other. */
  async function returnAfterStart(stage: Stage): Promise<string> {
    const { home, other, user, world } = stage;
    await user.joinAgain(other);
    await world.advance(SETTLE_MS);
    await relocate(stage, other);
    await restore(stage);
    await user.removeFormerNodes();
    await world.advance(SETTLE_MS);
    expect(hostsOfWiki(world)).toContain(home.name);
    await user.joinAgain(other);
    await world.advance(SETTLE_MS);
    expect(hostsOfWiki(world)).toEqual([]);
    return servicesThatWait(world)[0] ?? "";
  }

  test.each(["home", "other"] as const)("stops the service until the user chooses: %s", (choice) =>
    play("after the deployment", async (stage) => {
      const { name } = stage[choice];
      const reason = await returnAfterStart(stage);
      const advice = reason.split(", or ").find((part) => part.includes(`--to ${name} `));
      await followAdvice(stage.world, stage.user, advice ?? "");
      await stage.world.advance(SETTLE_MS);
      expect(hostsOfWiki(stage.world)).toEqual([name]);
    }),
  );

  test("also stops a service that the backup lacks, and that was deployed anew", () =>
    play("before the deployment", async (stage) => {
      const { other, user, world } = stage;
      await user.joinAgain(other);
      await world.advance(SETTLE_MS);
      await relocate(stage, other);
      // Otherwise the first host would remember the service.
      await user.joinAgain(stage.home);
      await restore(stage);
      await user.removeFormerNodes();
      await user.deploy(WORKLOADS.wiki.services);
      await world.advance(SETTLE_MS);
      await user.joinAgain(other);
      await world.advance(SETTLE_MS);
      const [reason = ""] = servicesThatWait(world);
      expect(reason).toContain(`had newer files on ${other.name}`);
      await followAdvice(world, user, reason.split(", or ")[0]!);
      await world.advance(SETTLE_MS);
      await user.joinAgain(stage.home);
      await world.advance(SETTLE_MS);
      expect(servicesThatWait(world)).toEqual([]);
    }));

  test("lets the service go on once the user removes it", () =>
    play("after the deployment", async (stage) => {
      await returnAfterStart(stage);
      await stage.user.removeNode(stage.other.worker.nodeId);
      await stage.world.advance(SETTLE_MS);
      expect(hostsOfWiki(stage.world)).toEqual([stage.home.name]);
    }));
});

test("a state that is older than the first deployment finds the directory", () =>
  play("before the deployment", async (stage) => {
    await relocate(stage, stage.other);
    // A host reports only the services that have started on it.
    await stage.user.forceUpdate("wiki-sweep");
    await stage.world.advance(SETTLE_MS);
    await restore(stage);
    await stage.user.deploy(WORKLOADS.wiki.services);
    await stage.world.advance(SETTLE_MS);
    expect(hostsOfWiki(stage.world)).toEqual([stage.other.name]);
  }));
