/**
 * Runs a test program under another kernel, in a virtual machine. It is emulated: on some machines
 * that are virtual themselves, `/dev/kvm` can be opened and the guest then never runs.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { rolldown } from "rolldown";

import { hasApt } from "../../deploy/provision/apt.mjs";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { commandIn, guestSystem, kernelVersion } from "./guest-system.js";
import { findResult } from "./result.js";

const PACKAGES = {
  name: "virtual-machine",
  packages: [
    ...["qemu-system-x86", "linux-image-cloud-amd64", "kmod", "busybox-static"],
    ...["iproute2", "nftables", "util-linux", "iputils-ping", "dash"],
  ],
  dependencies: "included",
} as const;

/** Of a machine that takes less than a minute: one that hangs is reported with its output. */
const TIME_LIMIT_MS = 300_000;

/** Why this machine cannot run one. */
export function machineObstacle(): string | undefined {
  if (process.arch !== "x64") return "virtual machines are only prepared for x86-64";
  return hasApt() ? undefined : "there is no apt to download QEMU and a kernel";
}

/**
 * @param program path of a TypeScript file that calls `printResult`
 * @returns its result
 * @throws Error with the machine's output if there is none
 */
export async function runInMachine(program: string): Promise<unknown> {
  const root = await provideDebianPackages(PACKAGES, { log: (line) => console.log(line) });
  const folder = mkdtempSync(join(tmpdir(), "skep-machine-"));
  try {
    const initramfs = join(folder, "initramfs");
    writeFileSync(initramfs, guestSystem(root, await bundle(program)));
    return findResult(await boot(root, initramfs));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** @returns the command for QEMU's arguments to follow */
export async function provideQemu(): Promise<readonly [string, ...string[]]> {
  return qemuCommand(await provideDebianPackages(PACKAGES));
}

function qemuCommand(root: string): readonly [string, ...string[]] {
  const modules = `QEMU_MODULE_DIR=${join(root, "usr/lib/x86_64-linux-gnu/qemu")}`;
  const firmware = ["-L", join(root, "usr/share/seabios"), "-L", join(root, "usr/share/qemu")];
  return ["env", modules, ...commandIn(root, "usr/bin/qemu-system-x86_64"), ...firmware];
}

async function bundle(program: string): Promise<string> {
  const build = await rolldown({ input: program, platform: "node", external: "koffi" });
  const { output } = await build.generate({ format: "esm", codeSplitting: false });
  await build.close();
  return output[0].code;
}

/** @returns what the machine wrote to its console until it ended */
function boot(root: string, initramfs: string): Promise<string> {
  const [program, ...options] = qemuCommand(root);
  const hardware = ["-machine", "pc", "-cpu", "max", "-smp", "2", "-m", "1536", "-no-reboot"];
  const console = ["-nodefaults", "-display", "none", "-serial", "stdio"];
  const kernel = ["-kernel", join(root, "boot", `vmlinuz-${kernelVersion(root)}`)];
  const parameters = "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests";
  const system = ["-initrd", initramfs, "-append", parameters];
  const emulation = ["-accel", "tcg,thread=multi"];
  const args = [...hardware, ...emulation, ...console, ...kernel, ...system];
  const child = spawn(program, [...options, ...args], {
    stdio: ["ignore", "pipe", "pipe"],
    timeout: TIME_LIMIT_MS,
    killSignal: "SIGKILL",
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  const kill = (): unknown => child.kill("SIGKILL");
  process.on("exit", kill);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", () => {
      process.off("exit", kill);
      resolve(output);
    });
  });
}
