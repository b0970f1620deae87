/**
 * Fresh machines for `skep cluster`: private systems with a real sshd and sudo, and a laptop from which
 * the user `admin` reaches them. They are on a switch without a way out, and apt has one local source.
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { BUNDLE } from "../../deploy/lab/built-programs.js";
import { provideDebianPackages } from "../../deploy/provision/debian-packages.mjs";
import type { CommandLine, CommandResult } from "../setup/command-line.js";
import { PrivateSystem } from "./private-system.js";

export const SSH_PASSWORD = "open 'sesame' $1";
export const SUBNET = "192.0.2";

/** Its `ssh` notes each command line. */
const PREPARE_LAPTOP = `set -e
ip link show br0 || ip link add br0 up type bridge
# A bridge would otherwise change its MAC address when a host is plugged in or out.
ip link set br0 address 52:54:00:00:00:fe
ip address add ${SUBNET}.254/24 dev br0
mkdir -p /root/.ssh /run/bin
mount -t tmpfs -o mode=700 tmpfs /root/.ssh
cp /mnt/key /root/.ssh/id_ed25519
printf 'StrictHostKeyChecking accept-new\\nLogLevel ERROR\\nConnectionAttempts 1\\n' >/root/.ssh/config
for n in 1 2 3 4 5; do printf 'Host host%s\\nHostName ${SUBNET}.%s\\n' $n $n; done >>/root/.ssh/config
printf '#!/bin/sh\\necho "$@" >>/run/ssh.log\\nexec /usr/bin/ssh "$@"\\n' >/run/bin/ssh
chmod +x /run/bin/ssh`;

/** Arguments: the host's name, the unpacked packages, the password. */
const PREPARE_HOST = `set -e
hostname "$1"
echo "127.0.1.1 $1" >>/etc/hosts
tar -cC "$2" etc/pam.d usr | tar -xp --keep-directory-symlink --skip-old-files -C /
id sshd || useradd --system --home-dir /run/sshd sshd
useradd --create-home admin
echo "admin:$3" | chpasswd
install -D -o admin /mnt/key.pub ~admin/.ssh/authorized_keys
printf 'Defaults logfile=/run/sudo.log\\nroot,admin ALL=(ALL) ALL\\n' >/etc/sudoers
mkdir -p /run/sshd /etc/ssh
ssh-keygen -q -t ed25519 -N '' -f /run/sshd/key
printf 'HostKey /run/sshd/key\\nPasswordAuthentication no\\n' >/etc/ssh/sshd_config
/usr/sbin/sshd -E /run/sshd.log </dev/null
rm -rf /var/lib/apt/lists/* /etc/apt/sources.list.d /etc/apt/preferences.d/*
chmod 755 /mnt
: >/mnt/Packages
echo 'deb [trusted=yes] file:/mnt ./' >/etc/apt/sources.list`;

/** Argument: the package of Docker, which apt offers from then on. */
const REMOVE_DOCKER = `set -e
cp "$1"/docker.io_*.deb /mnt/docker.deb
cd /mnt
{ dpkg-deb --field docker.deb; echo "Filename: docker.deb"; echo "Size: $(stat -c %s docker.deb)"
  echo "SHA256: $(sha256sum docker.deb | cut -c-64)"; } >Packages
dpkg --remove docker.io`;

export class SshHosts implements AsyncDisposable {
  readonly laptop: PrivateSystem;
  readonly #hosts = new Map<string, PrivateSystem>();

  /** The hosts are `host1`, `host2` and so on. They have Docker, which does not run yet. */
  static async start(count: number): Promise<SshHosts> {
    const all = new SshHosts(await PrivateSystem.boot());
    try {
      const { share } = all.laptop;
      cpSync(BUNDLE, join(share, "bundle"), { recursive: true });
      writeFileSync(join(share, "password"), `${SSH_PASSWORD}\n`);
      execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(share, "key")]);
      await all.laptop.program("sh").output(["-c", PREPARE_LAPTOP]);
      for (let number = 1; number <= count; number++) await all.addHost(number);
      return all;
    } catch (error) {
      await all[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(laptop: PrivateSystem) {
    this.laptop = laptop;
  }

  async addHost(number: number): Promise<void> {
    const packages = ["openssh-server", "sudo", "libwrap0"];
    const programs = await provideDebianPackages({ name: "sshd-and-sudo", packages });
    const [name, system] = [`host${number}`, await PrivateSystem.boot()];
    this.#hosts.set(name, system);
    copyFileSync(join(this.laptop.share, "key.pub"), join(system.share, "key.pub"));
    await system.connect(this.laptop, `${SUBNET}.${number}`);
    await system.prepareDocker();
    await system.program("sh").output(["-c", PREPARE_HOST, "sh", name, programs, SSH_PASSWORD]);
  }

  host(name: string): PrivateSystem {
    return this.#hosts.get(name)!;
  }

  /** Runs a script as root on a host. */
  on(name: string, script: string): Promise<string> {
    return this.host(name).program("sh").output(["-ec", script]);
  }

  /** A program on the laptop. */
  program(...command: readonly [string, ...string[]]): CommandLine {
    const env = ["HOME=/run/home", "PATH=/run/bin:/usr/bin:/bin"];
    return this.laptop.program("env", ...env, ...command);
  }

  get skep(): CommandLine {
    return this.program(process.execPath, "/mnt/bundle/cli/main.js");
  }

  /** The words of `skep cluster VERB`, with the password and with this machine's Node.js. */
  static line(verb: string, ...words: readonly string[]): string[] {
    const node = ["up", "add", "upgrade"].includes(verb) ? ["--node", "own"] : [];
    return ["cluster", verb, "--sudo-password-file", "/mnt/password", ...node, ...words];
  }

  cluster(verb: string, ...words: readonly string[]): Promise<CommandResult> {
    return this.skep.run(SshHosts.line(verb, ...words));
  }

  async removeDocker(name: string): Promise<void> {
    const request = { name: "docker-package", packages: ["docker.io"], form: "packed" } as const;
    const folder = await provideDebianPackages(request);
    await this.host(name).program("sh").output(["-c", REMOVE_DOCKER, "sh", folder]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const system of [...this.#hosts.values(), this.laptop])
      await system[Symbol.asyncDispose]();
  }
}
