/**
 * The root of a virtual machine: Debian's kernel with its network modules, some of its programs, and
 * this machine's Node. `init` runs one Node program, and ends the machine.
 */
import { execFileSync } from "node:child_process";
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";

import { Initramfs } from "./initramfs.js";

/** Where Debian has the libraries of this architecture. */
const LIBRARIES = "usr/lib/x86_64-linux-gnu";
const LOADER = "ld-linux-x86-64.so.2";

const PROGRAMS = ["bridge", "dash", "ip", "kmod", "nft", "nsenter", "ping", "unshare"];
const PROGRAM_FOLDERS = ["usr/sbin", "usr/bin"];
const MODULE_FOLDERS = ["arch/x86/crypto", "crypto", "drivers/net", "lib", "net"];

const PACKAGES = dirname(dirname(createRequire(import.meta.url).resolve("koffi")));
const KOFFI_FILES = [
  "koffi/{package.json,index.js,src/koffi/index.js,src/koffi/src/static.js}",
  "@koromix/koffi-linux-x64/{package.json,index.js,linux_x64/koffi.node}",
];

const INIT = `#!/bin/busybox sh
/bin/busybox --install -s /bin
ln -sf /usr/bin/dash /bin/sh # that of busybox prefers its own commands
mkdir -p /dev /proc /run /sys /tmp
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t tmpfs run /run
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
# Closing the terminal waits until everything is sent, so nothing else may have it open.
/node/${LOADER} --library-path /node /node/node /program.mjs </dev/null >/dev/ttyS0 2>&1
poweroff -f
`;

/**
 * Runs a program of unpacked packages with their own libraries.
 * @returns the command for its arguments to follow
 */
export function commandIn(root: string, path: string): readonly [string, ...string[]] {
  const libraries = [LIBRARIES, `${LIBRARIES}/pulseaudio`].map((folder) => join(root, folder));
  return [join(root, LIBRARIES, LOADER), "--library-path", libraries.join(":"), join(root, path)];
}

/** The version of the only kernel in the packages. */
export function kernelVersion(root: string): string {
  const [version = ""] = readdirSync(join(root, "usr/lib/modules"));
  return version;
}

/** @param root of unpacked packages @param program the source of an ES module that imports only koffi */
export function guestSystem(root: string, program: string): Uint8Array {
  const archive = new Initramfs();
  archive.addFile("/init", Buffer.from(INIT));
  archive.addFile("/program.mjs", Buffer.from(program));
  for (const file of globSync(KOFFI_FILES, { cwd: PACKAGES }))
    archive.addFile(`/node_modules/${file}`, readFileSync(join(PACKAGES, file)));
  const busybox = ["usr/bin/busybox", "bin/busybox"].map((path) => join(root, path));
  archive.addFile("/bin/busybox", readFileSync(busybox.find(existsSync) ?? ""));
  for (const name of PROGRAMS) addProgram(archive, root, name);
  // Where the kernel looks for it.
  archive.addLink("/sbin/modprobe", "/usr/bin/kmod");
  archive.addFile("/node/node", readFileSync(process.execPath));
  for (const library of librariesOf([`/lib64/${LOADER}`], process.execPath))
    archive.addFile(`/node/${basename(library)}`, readFileSync(library));
  addModules(archive, root);
  return archive.finish();
}

function addProgram(archive: Initramfs, root: string, name: string): void {
  const folder = PROGRAM_FOLDERS.find((one) => existsSync(join(root, one, name))) ?? "";
  const path = join(root, folder, name);
  archive.addFile(`/usr/bin/${name}`, readFileSync(path));
  const [loader, ...options] = commandIn(root, "").slice(0, -1) as [string, ...string[]];
  for (const library of librariesOf([loader, ...options], path))
    archive.addFile(`/${LIBRARIES}/${basename(library)}`, readFileSync(library));
  archive.addLink(`/lib64/${LOADER}`, `/${LIBRARIES}/${LOADER}`);
}

/** Paths of the libraries that a program needs, the loader included. */
function librariesOf(
  [loader, ...options]: readonly [string, ...string[]],
  program: string,
): readonly string[] {
  const listing = execFileSync(loader, [...options, "--list", program], { encoding: "utf8" });
  const found = [...listing.matchAll(/=> (\/\S+)/g)].map(([, path = ""]) => path);
  return [loader, ...found.filter((path) => basename(path) !== LOADER)];
}

/** With the index that `modprobe` needs, which Debian creates when a kernel is installed. */
function addModules(archive: Initramfs, root: string): void {
  const version = kernelVersion(root);
  const folder = `usr/lib/modules/${version}`;
  if (!existsSync(join(root, folder, "modules.dep"))) {
    const [loader, ...options] = commandIn(root, "usr/bin/kmod");
    const argv0 = ["--argv0", "depmod"];
    execFileSync(loader, [...argv0, ...options, "--basedir", join(root, "usr"), version]);
  }
  for (const name of readdirSync(join(root, folder)).filter((one) => one.startsWith("modules.")))
    archive.addFile(`/lib/modules/${version}/${name}`, readFileSync(join(root, folder, name)));
  for (const part of MODULE_FOLDERS) {
    const all = readdirSync(join(root, folder, "kernel", part), {
      recursive: true,
      withFileTypes: true,
    });
    for (const file of all.filter((one) => one.isFile())) {
      const path = join(file.parentPath, file.name);
      archive.addFile(
        `/lib/modules/${version}${path.slice(join(root, folder).length)}`,
        readFileSync(path),
      );
    }
  }
}
