// Kernel tables that all containers of a host share.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { KernelTables } from "../../../worker/network/kernel/kernel-tables.js";
import { Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";

/** Entries for sixty tasks that all talk to each other. */
const NEIGHBOURS = 60 * 59;

/** Sees a folder in place of the settings, which an earlier run has raised for the whole machine. */
class KernelWithSettings extends Kernel {
  folder = "";

  override run(argv: readonly [string, ...string[]]) {
    const script = 'mount --bind "$0" /proc/sys/net && exec "$@"';
    return super.run(["unshare", "--mount", "sh", "-c", script, this.folder, ...argv]);
  }
}

describeWithLab("the tables of a host's kernel", () => {
  test("have their limits raised, and never lowered", async () => {
    const kernel = new KernelWithSettings({ path: PATH });
    kernel.folder = mkdtempSync(join(tmpdir(), "skep-settings-"));
    onTestFinished(() => rmSync(kernel.folder, { recursive: true }));
    const settings = join(kernel.folder, "ipv4/neigh/default");
    mkdirSync(settings, { recursive: true });
    const before = { gc_thresh1: "100000\n", gc_thresh3: "1024\n" };
    for (const [name, value] of Object.entries(before)) writeFileSync(join(settings, name), value);
    await new KernelTables(kernel).raiseLimits(silentLogger);
    const after = Object.keys(before).map((name) => readFileSync(join(settings, name), "utf8"));
    expect(after).toEqual(["100000\n", "65536\n"]);
  });

  test("have room for the neighbour entries of all containers", async () => {
    await new KernelTables(new Kernel({ path: PATH })).raiseLimits(silentLogger);
    using spaces = new Namespaces();
    const host = spaces.add("host");
    runInside(host, ["ip", "link", "add", "net0", "up", "type", "bridge"]);
    runInside(host, ["ip", "address", "add", "10.250.0.1/16", "dev", "net0"]);
    const lines = Array.from({ length: NEIGHBOURS }, (_, i) => {
      const [high, low] = [Math.floor(i / 250) + 1, (i % 250) + 1];
      // Reachable entries are not evicted for new ones.
      return `neigh add 10.250.${high}.${low} lladdr 02:42:00:00:00:01 dev net0 nud reachable\n`;
    });
    // Fails with "No buffer space available" once the table is full.
    runInside(host, ["ip", "-batch", "-"], lines.join(""));
    const shown = runInside(host, ["ip", "-json", "neighbour", "show", "dev", "net0"]);
    expect(JSON.parse(shown)).toHaveLength(NEIGHBOURS);
  });
});
