/** Finds out whether a host can have a pool, without starting a container. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The helper sees only these directories of programs. */
const DIRECTORIES = ["usr/local/sbin", "usr/local/bin", "usr/sbin", "usr/bin", "sbin", "bin"];
const PACKAGES = {
  btrfs: "btrfs-progs",
  "mkfs.btrfs": "btrfs-progs",
  losetup: "mount on Debian and Ubuntu, or util-linux elsewhere",
  find: "findutils",
};
/** The sandbox of `skepd` hides the kernel's modules. systemd lists the devices of those that it can load. */
const STATIC_DEVICES = ["run/tmpfiles.d/static-nodes.conf", "run/tmpfiles.d/kmod.conf"];

/** @returns why the host cannot have a pool, with the remedy */
export function poolUnavailableReason(root = "/", uid = process.getuid?.()): string | undefined {
  if (uid !== 0) return "skepd does not run as root";
  for (const [program, name] of Object.entries(PACKAGES)) {
    if (!DIRECTORIES.some((directory) => existsSync(join(root, directory, program))))
      return `the host lacks the program ${program}: install ${name}`;
  }
  const read = (path: string): string =>
    existsSync(join(root, path)) ? readFileSync(join(root, path), "utf8") : "";
  if (/\bbtrfs$/m.test(read("proc/filesystems"))) return undefined;
  const devices = STATIC_DEVICES.map(read).join("");
  // Without that list, only the first mount shows whether the kernel has the module.
  if (devices === "" || devices.includes("/dev/btrfs-control")) return undefined;
  return "the host's kernel has no btrfs: use a kernel that has it, such as Debian's or Ubuntu's";
}
