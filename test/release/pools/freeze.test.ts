/** No failure during a snapshot leaves a task frozen. A blocked pool keeps the snapshot from ending. */
import { existsSync, readdirSync, readFileSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import type Docker from "dockerode";
import { afterAll, expect, test } from "vitest";

import type { CopyName } from "../../../shared/model/volumes/copy-name.js";
import { freezerGroup } from "../../../worker/engine/core/freezer-group.js";
import { DEVICE_LINKS } from "../../../worker/engine/core/pooled-options.js";
import { NO_POOL, PoolHost, signal } from "../../e2e/one-host/pool/pool-hosts.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";

const CGROUPS = "/sys/fs/cgroup";
const IS_V2 = existsSync(join(CGROUPS, "cgroup.controllers"));
const PARENT = `skep_pool_test_${process.pid}`;

/** Stands in for the program, and lets `btrfs subvolume snapshot` wait until the test removes `/helper/blocked`. */
const BLOCK = `cp "$(command -v btrfs)" /helper/btrfs; touch /helper/blocked
  printf '%s\\n' '#!/bin/sh' 'while [ "$2" = snapshot ] && [ -e /helper/blocked ]; do sleep 0.02; done' \\
    'exec /helper/btrfs "$@"' > /helper/slow
  chmod +x /helper/slow; mount -n --options-source=disable -o remount,bind,exec /helper; mount -n --bind /helper/slow "$(command -v btrfs)"`;

interface Blocked {
  readonly copy: CopyName;
  readonly writer: Docker.Container;
  readonly helper: Docker.Container;
  /** Resolves with the error, if there is one. */
  readonly taking: Promise<unknown>;
  readonly isFrozen: () => boolean;
}

async function blockedSnapshot(host: PoolHost): Promise<Blocked> {
  const copy = await host.create();
  const { CgroupDriver } = (await host.docker.info()) as { CgroupDriver: string };
  const group = freezerGroup(CgroupDriver === "systemd" ? `${PARENT}.slice` : `/${PARENT}`, "db");
  const writer = await host.startWriter(copy, "while date > now; do sleep 0.1; done", group);
  const cgroups = readFileSync(`/proc/${(await writer.inspect()).State.Pid}/cgroup`, "utf8");
  const [, own = ""] = (IS_V2 ? /^0::(.*)$/m : /:freezer:(.*)$/m).exec(cgroups) ?? [];
  const state = IS_V2
    ? join(CGROUPS, own, "cgroup.events")
    : join(CGROUPS, "freezer", own, "freezer.state");
  const isFrozen = (): boolean => /FROZEN|frozen 1/.test(readFileSync(state, "utf8"));
  await host.inPool(BLOCK);
  const [helper] = await host.helpers();
  const taking = host.take(copy).then(
    () => undefined,
    (error: unknown) => error,
  );
  await waitFor(() => expect(isFrozen()).toBe(true));
  return { copy, writer, helper: helper!, taking, isFrozen };
}

/** Without this file, the running `skepd` thaws nothing, like one that has died. */
async function recordOf(host: PoolHost): Promise<string> {
  const [helper] = await host.helpers();
  return join(DEVICE_LINKS, `${(await helper!.inspect()).Name}.frozen`);
}

afterAll(() => {
  for (const hierarchy of ["", ...readdirSync(CGROUPS)]) {
    for (const path of [
      join(CGROUPS, hierarchy, PARENT, "pooled_db"),
      join(CGROUPS, hierarchy, PARENT),
    ])
      if (existsSync(path)) rmdirSync(path);
  }
});

describeWithEngine("the freeze", (socket) => {
  describeIf("of a task", NO_POOL, () => {
    test("lets an exec wait instead of failing it, as for a health check", async () => {
      await using host = new PoolHost(socket);
      const { taking, writer } = await blockedSnapshot(host);
      const exec = await writer.exec({ Cmd: ["/bin/true"] });
      const starting = exec.start({ Detach: true });
      // The runtime needs this time to look at the container.
      await new Promise((resolve) => setTimeout(resolve, 500));
      await host.inPool("rm /helper/blocked");
      await starting;
      await taking;
      await waitFor(async () => expect((await exec.inspect()).ExitCode).toBe(0));
    });

    test("ends at its limit, and the late snapshot does not count", async () => {
      await using host = new PoolHost(socket);
      const { isFrozen, taking } = await blockedSnapshot(host);
      await waitFor(() => expect(isFrozen()).toBe(false));
      await host.inPool("rm /helper/blocked");
      expect(String(await taking)).toContain("took longer than 3 s");
      expect(await host.pool.snapshots.list(signal)).toEqual([]);
    });

    test("ends when the helper is killed, and the next round works", async () => {
      await using host = new PoolHost(socket);
      const { copy, helper, isFrozen, taking } = await blockedSnapshot(host);
      await helper.kill();
      expect(String(await taking)).toContain("helper container has ended");
      expect(isFrozen()).toBe(false);
      await host.take(copy);
    });

    test("ends without skepd, and the helper ends only after it", async () => {
      await using host = new PoolHost(socket);
      const { isFrozen, taking } = await blockedSnapshot(host);
      rmSync(await recordOf(host));
      await host.stop();
      await taking;
      await waitFor(() => expect(isFrozen()).toBe(false));
    });

    test("ends with the next skepd if both have died", async () => {
      await using host = new PoolHost(socket);
      const { helper, isFrozen } = await blockedSnapshot(host);
      const record = await recordOf(host);
      renameSync(record, `${record}.hidden`);
      await Promise.all([helper.kill(), host.stop()]);
      expect(isFrozen()).toBe(true);
      renameSync(`${record}.hidden`, record);
      host.start();
      expect(isFrozen()).toBe(false);
    });

    test("ends when the helper hangs", async () => {
      await using host = new PoolHost(socket);
      const { helper, isFrozen, taking } = await blockedSnapshot(host);
      await helper.pause();
      await waitFor(() => expect(isFrozen()).toBe(false));
      await helper.unpause();
      await host.inPool("rm /helper/blocked");
      expect(await taking).toBeInstanceOf(Error);
    });

    test("leaves a container paused that its user has paused", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create();
      const writer = await host.startWriter(copy, "sleep 600");
      await host.take(copy);
      await writer.pause();
      await host.take(copy);
      // The runtime refuses this for a container that is not frozen.
      await writer.unpause();
    });
  });
});
