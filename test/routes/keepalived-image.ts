/** Debian 13's keepalived as an image with the name of the default one, which laboratories cannot pull. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { standInLabel } from "../../deploy/lab/images/stand-ins.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { provideCached } from "../../deploy/provision/cache.mjs";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import { DEFAULT_FLOATING_IMAGE } from "../../shared/model/floating-address.js";

const KEEPALIVED = {
  name: "keepalived",
  suite: "trixie",
  packages: ["keepalived", "busybox-static"],
  dependencies: "included",
} as const;

/** It has only what the manual asks of an image. As in Alpine, `sh` and `wget` are links to BusyBox. */
const PACK = `
  set -e
  packages=$1 archive=$3
  cd "$2"
  mkdir -p etc usr/bin
  echo root:x:0:0::/:/bin/sh > etc/passwd
  ln -s busybox usr/bin/sh
  ln -s busybox usr/bin/wget
  tar -cf "$archive" --exclude='perl*' --exclude=gconv etc usr \\
    -C "$packages" bin etc/keepalived lib lib64 usr/lib usr/lib64 usr/bin/busybox usr/sbin/keepalived
`;

export async function importKeepalivedImage(socket: string): Promise<void> {
  const packages = await provideDebianPackages(KEEPALIVED);
  const folder = await provideCached("keepalived-image", async (scratch) => {
    const kept = join(scratch, "archive");
    mkdirSync(kept);
    await runProgram(["sh", "-c", PACK, "sh", packages, scratch, join(kept, "image.tar")]);
    return kept;
  });
  await runProgram([
    "docker",
    "-H",
    `unix://${socket}`,
    "import",
    `--change=${standInLabel(DEFAULT_FLOATING_IMAGE, "Debian's keepalived")}`,
    join(folder, "image.tar"),
    DEFAULT_FLOATING_IMAGE,
  ]);
}
