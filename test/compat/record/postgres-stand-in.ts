/**
 * A base image on which the unchanged recipe of PostgreSQL builds in seconds. It has busybox instead of
 * Debian, and a script instead of PostgreSQL and etcd. So the cluster stores what it stores for the real
 * database, but a dump is the text of the file `/data/text`.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { DEBIAN_BASE } from "../../../deploy/lab/images/debian-base.js";
import { standInLabel } from "../../../deploy/lab/images/stand-ins.js";
import type { CommandLine } from "../../setup/command-line.js";

const DOCKERFILE = `FROM skep/busybox:1
${standInLabel(DEBIAN_BASE, "BusyBox and a script")}
COPY stand-in /stand-in
RUN mkdir -p /usr/local/bin /etc/dpkg/dpkg.cfg.d /etc/pam.d /data && ln -s /bin /usr/bin \\
 && echo postgres:x:5432:5432::/data:/bin/sh >>/etc/passwd && chown 5432 /data \\
 && for name in bash python3 apt-get groupadd useradd install localedef pg_dump pg_amcheck; do ln -sf /stand-in /bin/$name; done
`;

/** As `bash` or `python3`, it replaces the script that it should run. All other programs succeed. */
const STAND_IN = `#!/bin/sh
name=$(basename "$0")
case $name in bash | python3) name=$(basename "$1") ;; esac
mkdir -p /tmp/www-$(id -u) && cd /tmp/www-$(id -u)
case $name in
  db-start) [ "$(hostname)" != db-1 ] || touch primary; exec httpd -f -p 8008 ;;
  etcd-start) touch health; exec httpd -f -p 2379 ;;
  pg_dump) cat /data/text ;;
  db-load) cat >/data/text ;;
esac
`;

/** @param parent of the folder for the build */
export async function buildStandInBase(engine: CommandLine, parent: string): Promise<void> {
  const context = join(parent, "stand-in");
  mkdirSync(context);
  writeFileSync(join(context, "Dockerfile"), DOCKERFILE);
  writeFileSync(join(context, "stand-in"), STAND_IN, { mode: 0o755 });
  await engine.output(["build", "--quiet", "--network=none", `--tag=${DEBIAN_BASE}`, context]);
}
