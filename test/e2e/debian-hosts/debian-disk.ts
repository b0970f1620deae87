/** The disk from which hosts boot Debian 13. It is made once, from this machine's Debian mirror. */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { runProgram, SYSTEM_PATH } from "../../../deploy/lab/run-program.js";
import { provideCached } from "../../../deploy/provision/cache.mjs";
import { debianSource, provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";

const SCRIPT = fileURLToPath(new URL("make-disk.sh", import.meta.url));

/** Commands for debugfs, which does what cloud-init would. */
const PERSONALIZE = `cd /etc
write hostname hostname
cd /
cd home/admin/.ssh
write authorized_keys authorized_keys
`;

/** @returns a folder with `disk.img`, and with its kernel as `vmlinuz` and `initrd.img` */
function provideDebianDisk(): Promise<string> {
  const digest = createHash("sha256").update(readFileSync(SCRIPT)).digest("hex");
  return provideCached(`debian-13-disk-${digest.slice(0, 12)}`, async (scratch) => {
    const tools = await provideDebianPackages({ name: "mmdebstrap", packages: ["mmdebstrap"] });
    const source = await debianSource(scratch, "trixie");
    const place = { cwd: scratch, env: { PATH: `${tools}/usr/bin:${SYSTEM_PATH}` } };
    // In a namespace, so that an interrupted run leaves nothing mounted.
    await runProgram(["unshare", "--mount", "sh", SCRIPT, source], place);
    return join(scratch, "kept");
  });
}

/** Fills `folder` with a host's own copy of the files of `provideDebianDisk`. */
export async function copyDebianDisk(
  folder: string,
  { hostname, publicKey }: { readonly hostname: string; readonly publicKey: string },
): Promise<void> {
  await runProgram(["cp", "-rT", "--sparse=always", await provideDebianDisk(), folder]);
  writeFileSync(join(folder, "hostname"), `${hostname}\n`);
  writeFileSync(join(folder, "authorized_keys"), publicKey, { mode: 0o644 });
  writeFileSync(join(folder, "commands"), PERSONALIZE);
  await runProgram(["debugfs", "-w", "-f", "commands", "disk.img"], { cwd: folder });
}
