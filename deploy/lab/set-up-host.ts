/**
 * Turns a set of namespaces into a host: hostname, its own `/sys`, `/run`, `/dev/shm` and `/etc`, and
 * a name server that fails at once. All mounts are private to the host.
 */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";

import { commandInHost, type HostContext } from "./host-command.js";
import type { LabHost } from "./layout.js";
import { runProgram } from "./run-program.js";

/**
 * - `/sys` shows the network interfaces of the namespace in which it was mounted. A new one lacks
 *   the cgroup mounts, so these are moved.
 * - `/run` contains the lock of iptables, sockets of shims and plugins, and fixed paths that
 *   engines use.
 * - `/dev/shm` contains the secrets of running tasks, which a power failure must delete.
 * - `/etc` is an overlay: changes stay on the host. `/etc/docker` is separate, because its key
 *   determines the engine's id, which must be unique, and its settings may not suit the laboratory.
 * - Without a reachable name server, every lookup takes 10 s to fail.
 * - Finally, mounts are made shared, as on systems with systemd.
 */
const SET_UP_HOST = `
  set -e
  name=$1 folder=$2 etc_docker=$3 hosts=$4
  hostname "$name"
  mkdir -p "$folder/cgroup"
  mount --rbind /sys/fs/cgroup "$folder/cgroup"
  mount -t sysfs sysfs /sys
  mount --move "$folder/cgroup" /sys/fs/cgroup
  rmdir "$folder/cgroup"
  mount -t tmpfs -o mode=755 tmpfs /run
  mount -t tmpfs -o mode=1777 tmpfs /dev/shm
  mkdir -p /run/lock /run/skep /run/etc/upper /run/etc/work
  ln -s "$folder/docker.sock" /run/docker.sock
  ln -s "$folder/skep.sock" /run/skep/skep.sock
  mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work overlay /etc
  mkdir -p /etc/docker
  mount --bind "$etc_docker" /etc/docker
  rm -f /etc/resolv.conf /etc/hosts /etc/hostname
  echo "nameserver 127.0.0.1" > /etc/resolv.conf
  echo "$name" > /etc/hostname
  printf "127.0.0.1 localhost\\n%s" "$hosts" > /etc/hosts
  mount --make-rshared /
`;

/** @param hosts all hosts of the laboratory, for `/etc/hosts`. */
export async function setUpHost(
  host: LabHost,
  hosts: readonly LabHost[],
  target: HostContext,
  signal: AbortSignal,
): Promise<void> {
  mkdirSync(host.dockerEtc, { recursive: true });
  // The file is not overwritten at the next boot, because users may edit it.
  if (!existsSync(host.dockerConfig)) writeFileSync(host.dockerConfig, "{}\n");
  const lines = hosts.map(({ address, name }) => `${address} ${name}\n`).join("");
  const command = [
    "sh",
    "-c",
    SET_UP_HOST,
    "sh",
    host.name,
    host.folder,
    host.dockerEtc,
    lines,
  ] as const;
  await runProgram(commandInHost(target, command), { signal });
}
