/** The sshd of conda-forge's OpenSSH, which comes with restic. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { provideRestic } from "./restic-image.js";

/** sshd needs a user and an empty folder, which it gets in a mount namespace of its own. */
export async function sshdCommand(scratch: string): Promise<[string, ...string[]]> {
  const users = join(scratch, "passwd");
  writeFileSync(users, "root:*:0:0::/tmp:/bin/sh\nsshd:*:990:990::/tmp:/bin/false\n");
  const prepare = [
    `mount --bind ${users} /etc/passwd`,
    `mount --bind ${await provideRestic()}/.. /mnt`,
    "mount -t tmpfs -o mode=755 none /var",
    "mkdir /var/empty",
    'exec "$@"',
  ];
  const parts = [
    "-oSshdSessionPath=/mnt/libexec/sshd-session",
    "-oSshdAuthPath=/mnt/libexec/sshd-auth",
  ];
  return ["unshare", "--mount", "sh", "-ec", prepare.join("; "), "sh", "/mnt/bin/sshd", ...parts];
}
