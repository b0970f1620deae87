// Hosts of a laboratory with other programs, firewalls and file systems than this machine's.
import { afterEach, expect, test, type TestContext } from "vitest";

import type { HostSettings } from "../../../deploy/lab/host-settings.js";
import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { provideHostPrograms } from "../../../deploy/lab/provide-programs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { labFolder } from "../../e2e/lab-traces.js";
import { describeWithLab } from "../../setup/requirements.js";

/** For downloads of about 100 MB. */
const WITH_DOWNLOADS = { timeout: 600_000 };

describeWithLab("the hosts of a laboratory", () => {
  const dir = labFolder();

  afterEach(async () => {
    await Laboratory.clear(dir);
  });

  /** Skips the test, with the reason, where the programs cannot be downloaded. */
  async function up(context: TestContext, settings: Partial<HostSettings>): Promise<Laboratory> {
    try {
      await provideHostPrograms(settings, { log: () => undefined, signal: context.signal });
    } catch (error) {
      context.skip((error as Error).message);
    }
    return Laboratory.up({ dir, hosts: 1, managers: 1, ...settings });
  }

  async function shell(lab: Laboratory, script: string): Promise<string> {
    return (await lab.exec("host1", ["sh", "-c", script])).stdout.trim();
  }

  test(
    "take the engine and the system programs of another Debian release",
    WITH_DOWNLOADS,
    async (context) => {
      const lab = await up(context, { engine: "26.1", data: "xfs" });
      const node = "{{.Status}} {{.EngineVersion}}";
      expect(await shell(lab, `skep node ls --format '${node}'`)).toMatch(/^Ready 26\.1\./);
      expect(await shell(lab, "nft --version")).toMatch(/^nftables v1\.1\.3 /);
      const folders = [lab.host("host1").dockerData, lab.host("host1").skepData];
      expect(await shell(lab, `stat -f -c %T ${folders.join(" ")}`)).toBe("xfs\nxfs");

      await shell(lab, "docker volume create kept");
      await lab.off("host1");
      await lab.on("host1");
      expect(await shell(lab, "docker volume ls --quiet")).toBe("kept");
    },
  );

  test("take another nftables, and ufw's usual rules", WITH_DOWNLOADS, async (context) => {
    const lab = await up(context, { nft: "0.9.8", firewall: "ufw" });
    expect(await shell(lab, "nft --version")).toMatch(/^nftables v0\.9\.8 /);
    const rules = await shell(lab, "iptables -S");
    expect(rules).toContain("-P INPUT DROP");
    expect(rules).toContain("-A ufw-user-input -p tcp -m tcp --dport 2377 -j ACCEPT");

    // This nftables must accept the rules that answer names in a task's own namespace, too.
    const create = "skep service create --detach --no-resolve-image --network front --name web";
    await shell(lab, `skep network create front; ${create} skep/busybox:1 sleep 10000`);
    const inTask = "nsenter --net --target $(docker inspect -f {{.State.Pid}} $(docker ps -q))";
    await eventuallyPasses(async () => {
      expect(await shell(lab, `${inTask} nft list table ip skep_dns`)).toContain("127.0.0.11");
    });
  });

  test("take a firewall that forwards nothing and has no DOCKER-USER", async (context) => {
    const lab = await up(context, { firewall: "drop" });
    const rules = await shell(lab, "iptables -S");
    expect(rules).toContain("-P FORWARD DROP");
    expect(rules).not.toContain("DOCKER-USER");
  });
});
