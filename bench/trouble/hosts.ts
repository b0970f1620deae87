/** The troubles of hosts and of the quorum. */
import { assert } from "../../shared/errors/assert.js";
import type { Site } from "./site.js";
import type { Trial, Trouble } from "./trial.js";

/** `/run/disk` is the small file system with a host's data. Without it, `mkdir` fails, and nothing is filled. */
export const FILLER = "/run/disk/docker/filler";
/** A disk is nearly full from 90 %, and full from 95 %. */
const PERCENT = { fine: 88, nearlyFull: 92 };

const FILLING = {
  space: { columns: "used,avail", command: 'fallocate --length "$missing"KiB "$percent"' },
  inodes: {
    columns: "iused,iavail",
    command: 'seq --format "$percent-%.0f" "$missing" | xargs touch',
  },
};

export function shortageOf(resource: keyof typeof FILLING, host: string): Trouble {
  const { columns, command } = FILLING[resource];
  const fillTo = (percent: number): string => `
    cd ${FILLER}
    set -- $(df -k --output=${columns} . | tail -n 1)
    percent=${percent}
    missing=$((($1 + $2) * percent / 100 - $1))
    ${command}`;
  return {
    kind: "node.disk",
    variant: resource,
    subject: host,
    async run(site, trial) {
      await site.runOn(host, `mkdir ${FILLER}; ${fillTo(PERCENT.fine)}`);
      const sinceMs = Date.now();
      await site.runOn(host, fillTo(PERCENT.nearlyFull));
      await trial.notice(sinceMs);
      await findAndDeleteFiller(site, trial);
    },
    cleanUp: (site) => site.runOn(host, `rm -rf ${FILLER}`),
  };
}

export async function findAndDeleteFiller(site: Site, trial: Trial): Promise<void> {
  const host = trial.trouble.subject;
  const listing = await site.runOn(host, trial.advised("sudo du"));
  assert(listing.includes("/filler"), `the listing shows what fills the disk: ${listing}`);
  await site.runOn(host, `rm -r ${FILLER}`);
}

export const BLOCKING_FIREWALL: Trouble = {
  kind: "node.network",
  subject: "host2",
  async run(site, trial) {
    const sinceMs = Date.now();
    await site.runOn(
      "host2",
      "nft 'table inet filter { chain forward { type filter hook forward priority 0; policy drop; }; }'",
    );
    await trial.notice(sinceMs);
    await site.runOn("host2", trial.advised("sudo nft"));
  },
  cleanUp: (site) => site.runOn("host2", "nft delete table inet filter"),
};

/** These hosts were set up without SSH, so the remedy is the guide's: drain, reboot and activate. */
export const DUE_REBOOT: Trouble = {
  kind: "node.reboot",
  subject: "host3",
  async run(site, trial) {
    const sinceMs = Date.now();
    await site.runOn("host3", "touch --date '7 days ago' /run/reboot-required");
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep docs"));
    await site.run("skep node drain --wait --deadline 10m host3");
    await site.lab.stop("host3", "skepd");
    await site.lab.off("host3");
    await site.lab.on("host3");
    await site.run("skep node update --availability active host3");
  },
  cleanUp: (site) => site.run("skep node update --availability active host3"),
};

export const POWER_CUT: Trouble = {
  kind: "node.down",
  subject: "host2",
  async run({ lab }, trial) {
    const sinceMs = Date.now();
    await lab.off("host2");
    await trial.notice(sinceMs);
    // The remedy is to start the host.
    await lab.on("host2");
  },
  cleanUp: ({ lab }) => lab.on("host2"),
};

export const NO_SPARE_MANAGER: Trouble = {
  kind: "cluster.quorum",
  subject: "managers",
  async run(site, trial) {
    const sinceMs = Date.now();
    await site.run("skep node demote host3");
    await trial.notice(sinceMs);
    await site.run(trial.advised("skep node promote"));
  },
  cleanUp: (site) => site.run("skep node promote host3"),
};
