/** The two kinds of machines that boot a disk of `debian-disk.ts`. */
import { join } from "node:path";

import { SYSTEM_PATH } from "../../../deploy/lab/run-program.js";
import { commandLine } from "../../setup/command-line.js";
import { provideQemu } from "../../virtual-machine/virtual-machine.js";
import { eventually } from "../eventually.js";
import { PrivateSystem } from "../private-system.js";

export interface Hardware {
  readonly name: string;
  /** The folder of `copyDebianDisk`. */
  readonly folder: string;
  readonly macAddress: string;
  /** The system that has the switch. */
  readonly hub: PrivateSystem;
}

/** It runs, also across reboots, until its power is cut. */
export interface RunningMachine {
  cutPower(): Promise<void>;
}

const MEMORY_MIB = 1024;

/** Argument: the name of the device. */
const ADD_TAP = `ip link show "$1" || ip tuntap add "$1" mode tap
ip link set "$1" master br0 up`;

/** A power cut ends only the processes: the kernel still writes what they have not synced. */
export async function startOnSharedKernel(hardware: Hardware): Promise<RunningMachine> {
  const disk = join(hardware.folder, "disk.img");
  const boot = async (): Promise<PrivateSystem> => {
    const system = await PrivateSystem.boot(disk);
    system.onReboot(() => {
      current = system[Symbol.asyncDispose]().then(boot);
    });
    await system.plugInto(hardware.hub, hardware.macAddress);
    return system;
  };
  let current = boot();
  await current;
  return {
    cutPower: async () => {
      await (await current)[Symbol.asyncDispose]();
      await untilDetached(disk);
    },
  };
}

/** The kernel unmounts the disk some time after its last process has ended. */
async function untilDetached(disk: string): Promise<void> {
  const losetup = commandLine(["losetup", "--associated", disk], { PATH: SYSTEM_PATH });
  await eventually(
    `${disk} is detached`,
    async () => (await losetup.output([])) === "" || undefined,
  );
}

/** A power cut loses what the machine's kernel has not written to its disk. */
export async function startEmulated(hardware: Hardware): Promise<RunningMachine> {
  const { folder, hub, macAddress, name } = hardware;
  const inHub = commandLine(["setpriv", "--pdeathsig", "KILL", ...hub.inNetwork], process.env);
  await inHub.output(["sh", "-ec", ADD_TAP, "sh", name]);
  const options = [
    ["-nodefaults"],
    ["-machine", "q35"],
    ["-accel", "tcg,tb-size=512"],
    ["-cpu", "Nehalem"],
    ["-m", String(MEMORY_MIB)],
    ["-display", "none"],
    ["-serial", `file:${join(folder, "console.log")}`],
    ["-kernel", join(folder, "vmlinuz")],
    ["-initrd", join(folder, "initrd.img")],
    ["-append", "root=LABEL=root rw console=ttyS0 quiet mitigations=off no_timer_check"],
    ["-drive", `file=${join(folder, "disk.img")},format=raw,if=virtio,cache=unsafe`],
    ["-device", "virtio-rng-pci"],
    ["-netdev", `tap,id=net,ifname=${name},script=no,downscript=no`],
    ["-device", `virtio-net-pci,netdev=net,mac=${macAddress},romfile=`],
  ];
  const qemu = inHub.start(["setsid", ...(await provideQemu()), ...options.flat()]);
  const ended = qemu.finished.then(({ code, stderr }) => {
    if (code !== null) console.error(`QEMU of ${name} ended with the status ${code}: ${stderr}`);
  });
  return {
    cutPower: async () => {
      qemu.kill("SIGKILL");
      await ended;
    },
  };
}
