// A host reads the pools, the moments and the fences that releases wrote.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { renewalPlan } from "../../../worker/volumes/fence/core/gates.js";
import { fenceFile } from "../../../worker/volumes/fence/fence-file.js";
import { snapshotOf } from "../../../worker/volumes/standby/core/ledger.js";
import { ledgerFiles, LedgerStore } from "../../../worker/volumes/standby/ledger-store.js";
import { temporaryFolder } from "../../compat/open-sample.js";
import { PRIMARY_SAMPLE } from "../../compat/record/standbys.js";
import { releaseNames, RELEASES_FOLDER } from "../../compat/releases.js";
import { NO_POOL, PoolHost, signal } from "../../e2e/one-host/pool/pool-hosts.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";

const { archive, text, volume } = PRIMARY_SAMPLE;
const RELEASES = releaseNames().filter((name) => existsSync(join(RELEASES_FOLDER, name, archive)));

function unpack(release: string, name: string, folder: string): void {
  execFileSync("tar", ["-xzf", join(RELEASES_FOLDER, release, name), "-C", folder]);
}

/** The volume in the last moment of the standby. The primary has that snapshot too. */
async function receivedVolume(release: string) {
  const folder = temporaryFolder();
  unpack(release, "standbys.tar.gz", folder);
  const ledger = new LedgerStore(ledgerFiles(join(folder, "manager", "worker"), silentLogger));
  await ledger.load();
  expect(ledger.current.moments).toMatchObject([{ volumes: [{ key: volume }] }]);
  return ledger.current.moments[0]!.volumes[0]!;
}

test("a release has such a sample", () => {
  expect(RELEASES).not.toEqual([]);
});

test.each(RELEASES)(
  "the fence of %s has the lease that its standby's moment names",
  async (release) => {
    const folder = temporaryFolder();
    unpack(release, archive, folder);
    const { leaseId } = await receivedVolume(release);
    const fence = (await fenceFile(join(folder, "worker")).read())!;
    expect(fence.inForce).toEqual([leaseId]);
    const { leases, tasks } = renewalPlan(fence, []);
    expect(leases.map(({ id }) => id)).toEqual([leaseId]);
    expect(tasks.flatMap(({ macs }) => macs)).not.toEqual([]);
  },
);

describeWithEngine("the pool", (socket) => {
  describeIf("of a release", NO_POOL, () => {
    test.each(RELEASES)("%s has its data in the copy and in the snapshot", async (release) => {
      const received = await receivedVolume(release);
      await using host = new PoolHost(socket);
      await host.stop();
      unpack(release, archive, host.dataDir);
      host.start();
      try {
        const clone = await host.clone(snapshotOf(received));
        // This engine has no volumes for the copies, so they return as kept ones.
        await host.pool.upkeep(signal);
        const { copyId: id } = received;
        const copy = { id, name: `${volume}.kept-${id.slice(0, 8)}` };
        expect(await host.inside([copy, clone], "cat text /1/text")).toBe(`${text}\n${text}`);
      } finally {
        await host.stop();
        const { Volumes } = await host.docker.listVolumes({
          filters: { name: [`${volume}.kept-`] },
        });
        for (const { Name } of Volumes) await host.docker.getVolume(Name).remove();
      }
    });
  });
});
