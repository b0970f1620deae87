/**
 * The troubles that take hours or months. They have a cluster of one host, whose `skepd` is started
 * with a wall clock that runs behind, as under faketime. Each trouble moves that clock towards the
 * present, and never beyond it, because TLS checks certificates by the machine's clock.
 *
 * The times of a growing disk, an overdue backup and an expiring root begin with the clock's last
 * move.
 */
import { renameSync } from "node:fs";

import { SKEPD } from "../../deploy/lab/built-programs.js";
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { createRoot } from "../../test/certificates.js";
import { createWithPolicy } from "./data.js";
import { FILLER, findAndDeleteFiller } from "./hosts.js";
import { IDLE, NEVER, type Site } from "./site.js";
import { createWithVolume } from "./standbys.js";
import type { Trouble } from "./trial.js";

export const AGEING_HOST = "host4";

/** How far the clock is behind. The root has 90 days left at a lag of one day. */
const LAG_MS = {
  creation: 300 * DAY_MS,
  start: 5 * DAY_MS,
  growth: 4 * DAY_MS,
  overdue: 2 * DAY_MS,
  root: 5 * MINUTE_MS,
};
/** The host predicts from growth in more than half of the 36 intervals of the last six hours. */
const GROWTH = { intervals: 19, intervalMs: 10 * MINUTE_MS, mib: 20 };
/** The host measures its disks every 5 s. */
const STEP_MS = 6 * SECOND_MS;
/** A volume may lack its standby for this long, such as while a host reboots. */
const MISSING_MS = 6 * MINUTE_MS;

export async function formAgeingCluster(site: Site): Promise<void> {
  const { lab } = site;
  setLag(site, LAG_MS.creation);
  const skepd = site.write(
    "skepd.mjs",
    `import { readFileSync } from "node:fs";
    const { now } = Date;
    Date.now = () => now() - Number(readFileSync(${JSON.stringify(site.path("lag"))}, "utf8"));
    await import(${JSON.stringify(SKEPD)});`,
  );
  await lab.stop(AGEING_HOST, "skepd");
  await lab.start(AGEING_HOST, "skepd", { skepd });
  const lifeMs = LAG_MS.creation + 89 * DAY_MS;
  const root = await createRoot({ nowMs: Date.now() - LAG_MS.creation, lifeMs });
  const CAConfig = { SigningCACert: root.certificatePem, SigningCAKey: root.keyPem };
  const body = {
    ListenAddr: "0.0.0.0",
    AdvertiseAddr: lab.host(AGEING_HOST).address,
    Spec: { CAConfig },
  };
  await site.api.request("POST /swarm/init", { body });
  // The host is off for ten months, and renews its own certificate when it starts.
  await lab.stop(AGEING_HOST, "skepd");
  setLag(site, LAG_MS.start);
  await lab.start(AGEING_HOST, "skepd", { skepd });
  await site.run("until skep node ls | grep Ready; do sleep 1; done");
}

function setLag(site: Site, lagMs: number): void {
  renameSync(site.write("lag.new", String(lagMs)), site.path("lag"));
}

export const GROWING_DISK: Trouble = {
  kind: "node.disk",
  variant: "forecast",
  subject: AGEING_HOST,
  async run(site, trial) {
    await site.runOn(AGEING_HOST, `mkdir ${FILLER}`);
    setLag(site, LAG_MS.growth);
    for (let interval = 1; interval <= GROWTH.intervals; interval++) {
      await systemClock.sleep(STEP_MS, NEVER);
      await site.runOn(AGEING_HOST, `fallocate --length ${interval * GROWTH.mib}MiB ${FILLER}/log`);
      setLag(site, LAG_MS.growth - interval * GROWTH.intervalMs);
    }
    await trial.notice(Date.now());
    await findAndDeleteFiller(site, trial);
  },
};

/**
 * The disk has no room for a second copy. Skep tries again after five minutes. That attempt needs the true
 * time, because it asks the engine for the events since its start.
 */
export const FAILED_CONVERSION: Trouble = {
  kind: "standby.conversion",
  subject: "scans",
  alsoOpens: { kind: "certificate.root", subject: "root" },
  async run(site, trial) {
    setLag(site, LAG_MS.root);
    await createWithVolume(site, "scans", IDLE, []);
    await site.run("skep exec scans dd if=/dev/zero of=/data/scan bs=1M count=700");
    const sinceMs = Date.now();
    await site.run("skep service update --detach --standby scans");
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep volume inspect"));
    await site.run("skep exec scans rm /data/scan");
    setLag(site, 0);
    await trial.waitUntilClosed(site);
    await site.run("skep service rm scans");
  },
};

/** The wait is on the monotonic clock, so it takes its real time. */
export const MISSING_STANDBY: Trouble = {
  kind: "standby.missing",
  subject: "letters",
  async run(site, trial) {
    const dueMs = Date.now() + MISSING_MS;
    await createWithVolume(site, "letters", IDLE, ["--standby"]);
    await systemClock.sleep(dueMs - Date.now(), NEVER);
    await trial.notice(dueMs);
    // The remedy is another host. Here the standby is given up instead.
    await site.run("skep service update --detach --standby=false letters");
  },
};

export const STUCK_BACKUP: Trouble = {
  kind: "backup.overdue",
  subject: "archive",
  async run(site, trial) {
    setLag(site, LAG_MS.overdue);
    const hangsOnce = `mkdir /site/dumping && ${IDLE}; echo rows`;
    await createWithPolicy(site, "archive", { schedule: "@hourly", dump: hangsOnce, load: "cat" });
    await site.run("skep backup run --detach archive");
    await site.markedAtMs("dumping");
    setLag(site, LAG_MS.overdue - 2 * HOUR_MS);
    await trial.notice(Date.now());
    await site.run(trial.advised("skep backup"));
    await trial.waitUntilClosed(site);
    // The next move of the clock would make an hourly backup overdue again.
    await site.run("skep service rm archive");
  },
};

export const EXPIRING_ROOT: Trouble = {
  kind: "certificate.root",
  subject: "root",
  async run(site, trial) {
    setLag(site, LAG_MS.root);
    await trial.notice(Date.now());
    await site.run(trial.advised("skep swarm ca"));
  },
};
