// A volume with a standby on Debian's own kernel, with the units of the package. Each test goes on from the one before.
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";

import { READ_BOOT_ID } from "../../../cli/cluster/host-scripts.js";
import { packImage } from "../../../deploy/provision/image.mjs";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { DebianHosts, EMULATED_LIMITS } from "../../e2e/debian-hosts/debian-hosts.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { IMAGE, NAMES, Site } from "../../release/boot/site.js";
import { patienceMs } from "../../setup/patience.js";
import { describeIf } from "../../setup/requirements.js";
import { Diary, VOLUME } from "./diary.js";

const LONG = { timeout: patienceMs(40 * MINUTE_MS) };

/** An emulated cluster waits a minute before a silent node is down. */
const STANDBY = "x-standby: { max_age: 10m }";

const LIST_VOLUMES = `curl -fsS --unix-socket /run/skep/skep.sock 'http://skep/skep/v1/volumes?all=1&ages=1'`;

let hosts: DebianHosts;
let site: Site;
let diary: Diary;

async function copies(): Promise<ClusterVolume[]> {
  const all = JSON.parse(await hosts.on("host1", LIST_VOLUMES)) as ClusterVolume[];
  return all.filter(({ Key }) => Key === VOLUME);
}

/** Resolves once the standby has all that was written before the call. */
async function untilStandby(primary: string, standby: string): Promise<void> {
  const beganMs = performance.now();
  await eventuallyPasses(async () => {
    const passedSeconds = (performance.now() - beganMs) / SECOND_MS;
    const current = (await copies()).find(({ Role }) => Role === "current");
    expect(current).toMatchObject({
      Hostname: primary,
      Standby: { Hostname: standby, State: "current" },
    });
    expect(current?.Standby?.AgeSeconds).toBeLessThan(passedSeconds);
  }, hosts.limitMs);
}

describeIf("a volume on emulated hosts", DebianHosts.obstacleTo("shared", "emulated"), () => {
  // The installation does not depend on the kernel, and takes far longer under emulation.
  beforeAll(async () => {
    hosts = await DebianHosts.start(NAMES, "shared");
    site = new Site(hosts);
    diary = new Diary(hosts, site);
    const logins = NAMES.map((name) => `admin@${name}`);
    await site.skep("cluster", "up", "--node=own", "--managers=1", ...logins);
    await site.skep("swarm", "update", ...EMULATED_LIMITS);
    await site.importImage(IMAGE, await packImage());
    // Only a worker can be lost, because the cluster has one manager.
    await site.skep("node", "update", "--availability=pause", "host1");
    await diary.deploy();
    await site.skep("node", "update", "--availability=active", "host1");
    await diary.expectAllLines();
    await hosts.cutPower();
    hosts.kernel = "emulated";
    await hosts.switchOn(NAMES);
    await diary.expectAllLines();
  }, LONG.timeout);

  afterEach(async ({ task }) => {
    if (task.result?.state !== "fail") return;
    const script = "journalctl -n 80 -u skepd; journalctl -n 20 -p warning";
    for (const name of NAMES) console.log(await hosts.on(name, script).catch(String));
  });

  afterAll(() => hosts[Symbol.asyncDispose]());

  test(
    "gets a standby with one more line, on hosts that cluster up has installed",
    LONG,
    async () => {
      await diary.deploy(STANDBY);
      await diary.expectAllLines();
      await untilStandby("host2", "host1");
      const mounts = await hosts.on("host2", `grep ${VOLUME} /proc/mounts`);
      expect(mounts).toMatch(/^\/dev\/loop\d+ \S+ btrfs /);
    },
  );

  // An emulated host can miss the limit of its last round, so nothing is written during the shutdown.
  test("starts on the standby when its host is rebooted without a drain", LONG, async () => {
    const bootId = await hosts.on("host2", READ_BOOT_ID);
    await hosts.on("host2", "systemctl reboot --when=+2s");
    await eventuallyPasses(async () => {
      expect(await hosts.on("host2", READ_BOOT_ID)).not.toBe(bootId);
    }, hosts.limitMs);
    await diary.expectAllLines();
    await untilStandby("host1", "host2");
  });

  test("loses no write when it returns to the pool that was rebooted", LONG, async () => {
    await diary.writeDuring(async () => {
      await site.skep("volume", "move", "--stop", "--to=host2", VOLUME);
    });
    await diary.expectAllLines();
    await untilStandby("host2", "host1");
  });

  test("starts on the standby after a power cut of its host", LONG, async () => {
    await hosts.cutPower(["host2"]);
    await diary.expectAllLines();
  });

  test("survives a power cut of the other host too, and gets a standby again", LONG, async () => {
    await hosts.on("host1", "journalctl --sync");
    await hosts.cutPower();
    await hosts.switchOn(NAMES);
    await diary.expectAllLines();
    await untilStandby("host1", "host2");
    expect(await copies()).toContainEqual(
      expect.objectContaining({ Hostname: "host2", Role: "kept" }),
    );
  });

  test("has never made skepd or a pool fail", LONG, async () => {
    for (const name of NAMES) {
      const journal = await hosts.on(
        name,
        "journalctl --output cat _TRANSPORT=kernel + UNIT=skepd.service + _SYSTEMD_UNIT=skepd.service",
      );
      expect(journal).toContain("attached the pool");
      expect(journal).toContain("BTRFS info");
      const failures = /^.*("bug":true|Failed with result|EPERM|EROFS|BTRFS (error|critical)).*$/gm;
      expect(journal.match(failures)).toBeNull();
    }
  });
});
