/** The probe of `skep cluster` finds a firewall that drops ESP. It needs no ESP in the kernel. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { checkPorts, type ProbeTarget } from "../../../cli/cluster/port-check.js";
import { Namespaces, PATH, runInside } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";
import { temporaryFolder } from "../../test-host.js";

const DIST = fileURLToPath(new URL("../../../dist", import.meta.url));
const DROP_ESP =
  "table inet own { chain in { type filter hook input priority 0; meta l4proto 50 drop; }; }";

function sshTo(label: string, namespace: string): ProbeTarget["ssh"] {
  return {
    label,
    start(script) {
      const child = spawn("ip", ["netns", "exec", namespace, "sh", "-c", script], {
        env: { PATH },
      });
      const failure = Promise.all([text(child.stderr), once(child, "close")]);
      return { child, failure: failure.then(([stderr]) => stderr) };
    },
  };
}

/** A Node.js with the bundle beside it, as in a package, and one of a release without native code. */
async function runtimes(): Promise<Record<"present" | "earlier", string>> {
  const folder = await temporaryFolder();
  for (const release of ["present", "earlier"]) {
    mkdirSync(join(folder, release));
    symlinkSync(process.execPath, join(folder, release, "node"));
  }
  symlinkSync(DIST, join(folder, "present", "dist"));
  return { present: join(folder, "present", "node"), earlier: join(folder, "earlier", "node") };
}

describeWithLab("the test of ports", () => {
  test("names the paths on which ESP is dropped, if the cluster needs it", async () => {
    using spaces = new Namespaces();
    const { earlier, present } = await runtimes();
    const hub = spaces.addSwitch();
    const member = spaces.addHost("member", hub, "192.0.2.1/24");
    const added = spaces.addHost("added", hub, "192.0.2.2/24");
    const probe = readFileSync(join(DIST, "bundle/cli/cluster/port-probe-main.js"), "utf8");
    const problems = async (needsEsp: boolean, runtime = present): Promise<readonly string[]> => {
      const targets = [
        { ssh: sshTo("member", member), runtime, memberAddress: "192.0.2.1" },
        { ssh: sshTo("added", added), runtime: present, memberAddress: undefined },
      ];
      const check = { probe, controlPort: 2377, dataPort: 4789, needsEsp };
      return (await checkPorts(targets, check)).problems;
    };

    expect(await problems(true)).toEqual([]);
    expect(await problems(true, earlier)).toEqual([]);
    for (const host of [member, added]) runInside(host, ["nft", DROP_ESP]);
    expect(await problems(false)).toEqual([]);
    expect(await problems(true)).toEqual([
      "added cannot reach member at 192.0.2.1 on IP protocol 50 (ESP): allow this traffic from 192.0.2.2 in the firewall of member, and in that of your provider",
      expect.stringMatching(/^member cannot reach added at 192.0.2.2 on IP protocol 50/),
    ]);
  });
});
