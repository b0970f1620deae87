/** Encrypted networks with and without IPsec, whatever this machine's kernel has. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, onTestFinished, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf, describeWithEngine, describeWithLab } from "../../setup/requirements.js";
import type { EncryptedOverlayResult } from "../../virtual-machine/encrypted-overlay.js";
import type { SwitchedOverlayResult } from "../../virtual-machine/switched-overlay.js";
import { machineObstacle, runInMachine } from "../../virtual-machine/virtual-machine.js";

const PROGRAM = fileURLToPath(
  new URL("../../virtual-machine/encrypted-overlay.ts", import.meta.url),
);
const SWITCH_PROGRAM = fileURLToPath(
  new URL("../../virtual-machine/switched-overlay.ts", import.meta.url),
);
/** For downloads of about 100 MB, and machines without virtualization. */
const WITH_DOWNLOADS = { timeout: 600_000 };
const ALL_ANSWERED = { sent: 3, received: 3 };
const NONE_ANSWERED = { sent: 3, received: 0 };

describeIf("in a virtual machine", machineObstacle(), () => {
  const name = "packets between hosts are encrypted, also while keys change, or dropped";
  test(name, WITH_DOWNLOADS, async () => {
    const result = (await runInMachine(PROGRAM)) as EncryptedOverlayResult;
    expect(result.capability).toEqual({ kind: "available" });

    expect(result.rotations).toHaveLength(3);
    for (const { sent, received } of result.rotations) expect(received).toBe(sent);
    expect(result.plain).toEqual(ALL_ANSWERED);
    const sent = result.rotations.reduce((sum, pings) => sum + pings.sent, 0);
    const requestsAndReplies = { esp: 2 * sent, "vxlan 4098": 6 };
    expect(result.packets).toEqual(requestsAndReplies);

    const { largest, inTheClear, withoutPolicy } = result;
    expect(largest).toEqual({ mtu: 1_413, pings: ALL_ANSWERED, packets: { esp: 6 } });
    expect(withoutPolicy).toEqual({ pings: NONE_ANSWERED, packets: {} });
    expect(inTheClear).toEqual({ pings: NONE_ANSWERED, packets: { "vxlan 4097": 3 } });
    expect(result.repaired).toEqual(ALL_ANSWERED);
    expect(result.left).toEqual({ associations: 1, policies: 1 });
  });

  test("a network is switched on and off while it serves", WITH_DOWNLOADS, async () => {
    const result = (await runInMachine(SWITCH_PROGRAM)) as SwitchedOverlayResult;
    expect(result).toEqual({
      unheardWhenBlocked: [[], ["192.0.2.1"]],
      requests: {
        answered: expect.toSatisfy((count: number) => count >= 48) as unknown,
        failed: 0,
      },
      packets: { before: ["vxlan 4097"], encrypted: ["esp"], after: ["vxlan 4097"] },
      learntMtu: { lastingConnection: true, newFromHost: false },
      mtus: [1_450, 1_450],
    });
  });
});

/** Refuses what a kernel without ESP refuses. */
const IP_WITHOUT_ESP = `#!/bin/sh
if [ "$*" != "-batch -" ]; then exec /sbin/ip "$@"; fi
input=$(cat)
case "$input" in *"xfrm state add"*) echo "Error: Requested type not found." >&2; exit 2;; esac
echo "$input" | /sbin/ip -batch -
`;
/** A network namespace of its own, where no other daemon manages networks. */
const LAUNCH = 'PATH="$1:$PATH"; shift; ip link set lo up; exec "$@"';

describeWithLab("on a host whose kernel lacks ESP", () => {
  describeWithEngine("and its engine", (engineSocket) => {
    test("tasks of encrypted networks wait, and say why", async () => {
      const folder = mkdtempSync(join(tmpdir(), "skep-no-esp-"));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      writeFileSync(join(folder, "ip"), IP_WITHOUT_ESP, { mode: 0o755 });
      const launcher = ["unshare", "--net", "sh", "-c", LAUNCH, "sh", folder];
      const flags = ["--networks", "auto"];
      await using skepd = await SkepdProcess.start({
        ...{ engine: "docker", engineSocket, flags, launcher },
      });
      const { docker, skep } = skepd;
      await skep.output([
        "swarm",
        "init",
        "--advertise-addr=127.0.0.1",
        "--untrusted-range=127.0.0.0/8",
      ]);
      const labels = ["info", "--format", "{{json .Swarm.Cluster.Spec.Labels}}"];
      expect(await docker.output(labels)).toBe('{"skep.ranges.untrusted":"127.0.0.0/8"}');
      await docker.output(["network", "create", "-d", "overlay", "--opt", "encrypted", "vault"]);
      const option = '{{json (index .Options "encrypted")}}';
      expect(await docker.output(["network", "inspect", "-f", option, "vault"])).toBe('""');

      const create = ["service", "create", "--detach", "--no-resolve-image", "--name", "db"];
      const task = ["--network", "vault", "skep/busybox:1", "sleep", "9"];
      await docker.output([...create, ...task]);
      await eventuallyPasses(async () => {
        const errors = ["service", "ps", "--no-trunc", "--format", "{{.Error}}", "db"];
        expect(await docker.output(errors)).toBe(
          '"no suitable node (kernel lacks IPsec ESP on 1 node)"',
        );
      });
      expect(await skep.output(["service", "explain", "db"])).toContain(
        "cannot encrypt networks: its kernel lacks IPsec ESP",
      );
      expect(await skep.run(["network", "update", "--encrypted", "ingress"])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("its kernel lacks IPsec ESP") as string,
      });
    });
  });
});
