/**
 * The troubles of volumes with a standby. Each has a service, a network and a volume of one name.
 *
 * A late standby counts from the time at which it exceeds its `max_age`, and a missing one from the
 * end of the six minutes that it may be missing. A missing standby and a failed conversion are
 * caused in the cluster of `ageing.ts`.
 */
import { SECOND_MS } from "../../shared/core/time.js";
import type { ClusterVolume } from "../../shared/docker-api/volume.js";
import { assert } from "../../shared/errors/assert.js";
import { waitUntil } from "../wait-until.js";
import { FILLER } from "./hosts.js";
import { IDLE, LIMIT_MS, type Site } from "./site.js";
import type { Trouble } from "./trial.js";

const PRIMARY = "host3";
const STANDBY = "host2";
const MAX_AGE_S = 30;
const WRITER = "while date >> /data/log; do sleep 1; done";
/** Each snapshot has a new connection. The managers keep those that they have. */
const BLOCK_TRANSFERS = `nft 'table inet transfers { chain input { type filter hook input priority 0; ip saddr ADDRESS tcp dport 2377 ct state new drop; }; }'`;
const ALLOW_TRANSFERS = "nft delete table inet transfers";

export const LATE_STANDBY: Trouble = {
  kind: "standby.late",
  subject: "minutes",
  async run(site, trial) {
    await createWithStandby(site, "minutes", WRITER);
    await trial.notice(await outdateStandby(site, "minutes"));
    // The remedy is to let the primary reach its standby.
    await site.runOn(STANDBY, ALLOW_TRANSFERS);
    await trial.waitUntilClosed(site);
    await site.run("skep service rm minutes");
  },
  cleanUp: (site) => site.runOn(STANDBY, ALLOW_TRANSFERS),
};

export const WAITING_STANDBY: Trouble = {
  kind: "standby.waiting",
  subject: "tickets",
  alsoOpens: { kind: "node.down", subject: PRIMARY },
  async run(site, trial) {
    await createWithStandby(site, "tickets", WRITER);
    await outdateStandby(site, "tickets");
    const sinceMs = Date.now();
    await site.lab.off(PRIMARY);
    await site.runOn(STANDBY, ALLOW_TRANSFERS);
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep volume revert"));
    await trial.waitUntilClosed(site);
    await site.lab.on(PRIMARY);
    const kept = await waitForCopy(site, "tickets", ({ Name }) => Name.startsWith("tickets.kept-"));
    await site.run(`skep volume rm ${kept.Name}; skep service rm tickets`);
  },
  cleanUp: startPrimary,
};

/** The host returns before its loss becomes a problem too. */
export const UNSENT_WRITES: Trouble = {
  kind: "standby.unsent",
  subject: "diary",
  isSubject: (name) => name.startsWith("diary.kept-"),
  async run(site, trial) {
    await createWithStandby(site, "diary", WRITER);
    await site.lab.off(PRIMARY);
    await waitForCopy(
      site,
      "diary",
      ({ Hostname, Role }) => Role === "current" && Hostname === STANDBY,
    );
    const sinceMs = Date.now();
    await site.lab.on(PRIMARY);
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep volume backup"));
    await site.run(trial.advised("skep volume rm"));
    await trial.waitUntilClosed(site);
    await site.run("skep service rm diary");
  },
  cleanUp: startPrimary,
};

/** The disk is below its reserve of 512 MiB, but not nearly full. The new pool has 256 MiB. */
export const FILLING_POOL: Trouble = {
  kind: "node.pool",
  subject: PRIMARY,
  async run(site, trial) {
    await createWithStandby(site, "videos", IDLE);
    const length = "$(($(df -m --output=avail . | tail -n 1) - 400))MiB";
    await site.runOn(PRIMARY, `mkdir ${FILLER}; cd ${FILLER}; fallocate --length ${length} file`);
    const sinceMs = Date.now();
    await site.run("skep exec videos dd if=/dev/zero of=/data/video bs=1M count=130 conv=fsync");
    await trial.notice(sinceMs);
    // The remedy is to free the disk.
    await site.runOn(PRIMARY, `rm -r ${FILLER}`);
    await trial.waitUntilClosed(site);
    await site.run("skep service rm videos");
  },
  cleanUp: (site) => site.runOn(PRIMARY, `rm -rf ${FILLER}`),
};

export async function createWithVolume(
  site: Site,
  name: string,
  script: string,
  flags: readonly string[],
): Promise<void> {
  await site.run(`skep network create --driver overlay ${name}`);
  const storage = `--network ${name} --mount source=${name},target=/data`;
  await site.createService(name, script, [storage, ...flags]);
}

/** Resolves once the volume is on `PRIMARY`, and has a current standby on `STANDBY`. */
async function createWithStandby(site: Site, name: string, script: string): Promise<void> {
  await site.run(`skep node update --availability pause ${STANDBY}`);
  await createWithVolume(site, name, script, [
    `--standby --standby-max-age ${MAX_AGE_S}s --constraint node.hostname!=${site.manager}`,
  ]);
  await site.run(`skep node update --availability active ${STANDBY}`);
  await waitForCopy(site, name, ({ Standby }) => Standby?.State === "current");
}

/** Blocks the transfers until the standby is older than its limit. @returns when it reached that age */
async function outdateStandby(site: Site, name: string): Promise<number> {
  await site.runOn(STANDBY, BLOCK_TRANSFERS.replace("ADDRESS", site.lab.host(PRIMARY).address));
  const ageS = ({ Standby }: ClusterVolume): number => Standby?.AgeSeconds ?? 0;
  const outdated = await waitForCopy(site, name, (copy) => ageS(copy) > MAX_AGE_S);
  return Date.now() - (ageS(outdated) - MAX_AGE_S) * SECOND_MS;
}

async function startPrimary({ lab }: Site): Promise<void> {
  if (!lab.isOn(PRIMARY)) await lab.on(PRIMARY);
}

async function waitForCopy(
  site: Site,
  key: string,
  holds: (copy: ClusterVolume) => boolean,
): Promise<ClusterVolume> {
  let found: ClusterVolume | undefined;
  const isFound = async (): Promise<boolean> => {
    const copies = await site.api.request("GET /skep/v1/volumes", { query: { ages: true } });
    found = copies.find((copy) => copy.Key === key && holds(copy));
    return found !== undefined;
  };
  await waitUntil(isFound, LIMIT_MS, SECOND_MS);
  assert(found !== undefined, "the wait has found the copy");
  return found;
}
