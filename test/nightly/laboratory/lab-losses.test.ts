/** The faults of the laboratory that lose only a part: one direction of a link, or unsynced writes. */
import { expect, test } from "vitest";

import { runProgram } from "../../../deploy/lab/run-program.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

describeWithLab("two hosts without disks", () => {
  const cluster = useOwnLab({ hosts: 2 });

  /** A host learns the hardware address of another from each ARP request that reaches it. */
  async function arrives(from: string, to: string): Promise<boolean> {
    const { lab } = cluster;
    for (const host of [from, to]) await lab.exec(host, ["ip", "neighbour", "flush", "all"]);
    await lab.exec(from, ["bash", "-c", `echo > /dev/udp/${to}/9`]);
    const { stdout } = await lab.exec(to, ["ip", "neighbour", "show", lab.host(from).address]);
    return stdout.includes("lladdr");
  }

  test("a one-way cut leaves the way back open", async () => {
    const { lab } = cluster;
    await lab.cut("host1", "host2", "one way");
    expect(await arrives("host1", "host2")).toBe(false);
    await eventuallyPasses(async () => expect(await arrives("host2", "host1")).toBe(true));
    await expect(lab.mend("host2", "host1", "one way")).rejects.toThrow(
      "the way from host2 to host1 is not cut",
    );
    await lab.mend("host2", "host1");
    await eventuallyPasses(async () => expect(await arrives("host1", "host2")).toBe(true));
  });

  test("cannot lose unsynced writes", async () => {
    await expect(cluster.lab.cutPower(["host1"])).rejects.toThrow("--data ext4");
    expect(cluster.lab.isOn("host1")).toBe(true);
  });
});

for (const data of ["ext4", "xfs"] as const)
  describeWithLab(`a host with ${data}`, () => {
    const cluster = useOwnLab({ hosts: 1, data });

    const onDisk = (script: string): Promise<string> =>
      runProgram(cluster.lab.commandFor("host1", ["sh", "-ec", `cd /run/disk; ${script}`]));

    test("keeps only what was synced when its power is cut", async () => {
      const { lab } = cluster;
      await onDisk("echo synced > file; sync file .; echo cached 1<> file");
      await lab.cutPower(["host1"]);
      await lab.on("host1");
      expect(await onDisk("cat file")).toBe("synced\n");
    });

    test("starts its engine after a power cut has lost the options of a new volume", async () => {
      const { lab } = cluster;
      const volume = `docker --host unix://${lab.host("host1").dockerSocket} volume`;
      const create = `${volume} create --opt type=tmpfs --opt device=tmpfs`;
      // A sync of another file writes the journal, which has the name of the options' file.
      await onDisk(`${create} old; sync -f .; ${create} new; echo other > file; sync file`);
      await lab.cutPower(["host1"]);
      await lab.on("host1");
      expect(await onDisk(`${volume} ls --quiet`)).toBe("old\n");
      const again = `${create} --label try=2 new; ${volume} inspect --format '{{.Labels}}' new`;
      expect(await onDisk(again)).toBe("new\nmap[try:2]\n");
    });
  });
