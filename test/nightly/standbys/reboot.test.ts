// Reboots of three managers, while visitors write to volumes with a standby.
import { expect, test } from "vitest";

import { scratchFolder } from "../../../deploy/lab/record.js";
import { RESTIC } from "../../backups/restic-image.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { HOSTS } from "../../e2e/cluster/test-cluster.js";
import { RebootingHosts } from "../../e2e/rebooting-hosts.js";
import { skepdUnderSystemd } from "../../e2e/skepd-under-systemd.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { OUTAGE_LIMIT_MS, useNotesSite } from "../../standbys/lab/notes-site.js";

const LONG = { timeout: patienceMs(10 * 60_000) };

describeWithLab("a site with standbys", () => {
  describeIf("over SSH", condaObstacle(RESTIC), () => {
    const cluster = useOwnLab({ hosts: 3, managers: 3 });
    const site = useNotesSite(cluster);

    test("is served during the reboot of all hosts, and loses no write", LONG, async () => {
      const hosts = await RebootingHosts.start(cluster.lab, HOSTS);
      const reboot = hosts.whenAsked;
      hosts.whenAsked = async (host) => {
        await reboot(host);
        site.visitors.start(host);
      };
      await site.open("host2", { standby: "true" });
      await site.protected();

      const outageMs = await site.withoutLoss(async () => {
        await hosts.skep.output(["cluster", "reboot"]);
        await hosts.booted;
      });
      expect(hosts.reboots.toSorted()).toEqual(HOSTS);
      expect(outageMs).toBeLessThan(OUTAGE_LIMIT_MS);
      await site.protected();
      expect((await site.copies()).filter(({ Role }) => Role === "kept")).toEqual([]);
      await site.withoutProblems();
    });

    test("loses no write when its host shuts down without a drain", LONG, async () => {
      const { lab } = cluster;
      const { primary, standby } = await site.protected();
      cluster.manager = standby;
      await lab.stop(primary, "skepd");
      await lab.start(primary, "skepd", { skepd: skepdUnderSystemd(scratchFolder(lab.dir)) });
      await cluster.converged();
      await site.protected({ primary, standby });
      const outageMs = await site.withoutLoss(async () => {
        await lab.stop(primary, "skepd");
        await lab.off(primary);
      });
      expect(outageMs).toBeLessThan(OUTAGE_LIMIT_MS);

      // The choice of the next standby waits for a host that has shut down.
      await site.boot(primary);
      await site.protected({ primary: standby, standby: primary });
    });
  });
});
