/**
 * Lets `skep cluster reboot` and `remove` work on a laboratory, through real ssh and sshd. A reboot stops the
 * host's daemons, and switches it off and on.
 */
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { type Context, storeContext, useContext } from "../../cli/daemon/contexts.js";
import { SKEP } from "../../deploy/lab/built-programs.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { scratchFolder } from "../../deploy/lab/record.js";
import { runProgram, SYSTEM_PATH } from "../../deploy/lab/run-program.js";
import { shellWord } from "../../shared/core/shell-word.js";
import { sshdCommand } from "../backups/sshd-command.js";
import { type CommandLine, commandLine } from "../setup/command-line.js";
import { skepOn } from "./skep-on.js";

/**
 * Hosts share this machine's kernel and files. A login therefore has stand-ins for the system's programs, a
 * read-only root, no sysrq, and no capability to reboot. If any of that fails, there is no login.
 */
const CONFINE = `home=$1 host=$2; shift 2
[ "$(uname -n)" = "$host" ]
mount --bind "$home/sbin" /usr/sbin
[ ! -e /usr/bin/systemctl ] || mount --bind "$home/sbin/systemctl" /usr/bin/systemctl
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
mount --bind "$home/$host.boot" /proc/sys/kernel/random/boot_id
mount -o remount,bind,ro /
exec setpriv --bounding-set -sys_boot --inh-caps -sys_boot "$@"`;

/** A test changes what `systemctl reboot` does with the host's file `/run/before-reboot`. */
const STAND_INS = {
  systemctl: `[ "$1" = reboot ] || exit 1
[ ! -e /run/before-reboot ] || . /run/before-reboot
echo reboot >/run/power`,
  "dpkg-query": "printf 'installed 0.4.0'",
  "apt-get": "",
  skep: `exec ${shellWord(process.execPath)} ${shellWord(SKEP)} "$@"`,
};

export class RebootingHosts {
  /** The hosts that have begun to reboot, in that order. */
  readonly reboots: string[] = [];
  /** It has the context of these hosts. */
  readonly skep: CommandLine;
  /** The host boots once this has resolved. */
  whileOff: (host: string) => Promise<void> = () => Promise.resolve();
  /** It carries out each reboot that a host is asked for. */
  whenAsked = (host: string): Promise<void> => this.#reboot(host);
  /** Resolves once the last reboot has ended. */
  booted = Promise.resolve();
  /** The one that was stored last, whatever commands have made of it. */
  context!: Context;
  readonly #lab: Laboratory;
  readonly #home: string;
  #sshd: readonly string[] = [];

  /** @param names the hosts of the cluster */
  static async start(lab: Laboratory, names: readonly string[]): Promise<RebootingHosts> {
    const hosts = new RebootingHosts(lab);
    await hosts.#prepare();
    for (const name of names) await hosts.allowLogins(name);
    await hosts.useContext(names);
    return hosts;
  }

  private constructor(lab: Laboratory) {
    this.#lab = lab;
    this.#home = join(scratchFolder(lab.dir), "administrator");
    this.skep = commandLine([process.execPath, SKEP], this.environment);
  }

  /** The variables with which a command line has the context of these hosts. */
  get environment(): NodeJS.ProcessEnv {
    return { HOME: this.#home, PATH: `${this.#home}:${SYSTEM_PATH}` };
  }

  /** The path of the administrator's `ssh`. */
  get ssh(): string {
    return join(this.#home, "ssh");
  }

  /** @param names the first is a manager */
  async useContext(names: readonly string[]): Promise<void> {
    const info = (name: string, field: string) =>
      skepOn(this.#lab.host(name)).output(["info", "--format", `{{.Swarm.${field}}}`]);
    const hosts = await Promise.all(
      names.map(async (name) => ({
        name,
        nodeId: await info(name, "NodeID"),
        address: `ssh://${name}`,
      })),
    );
    const clusterId = await info(names[0]!, "Cluster.ID");
    await this.store({ name: "lab", clusterId, hosts });
  }

  async store(context: Context): Promise<void> {
    this.context = context;
    await storeContext({ HOME: this.#home }, "lab", context);
    await useContext({ HOME: this.#home }, "lab");
  }

  /** Once after each boot. */
  async allowLogins(host: string): Promise<void> {
    const lab = this.#lab;
    this.#write(`${host}.boot`, randomUUID());
    await lab.exec(host, ["mkfifo", "/run/power"]);
    void lab.exec(host, ["cat", "/run/power"]).then(({ stdout }) => {
      rmSync(join(this.#home, `${host}.login`), { force: true });
      if (stdout !== "") this.booted = this.whenAsked(host);
    });
    const confined = ["unshare", "--mount", "sh", "-ec", CONFINE, "sh", this.#home, host] as const;
    const login = lab.commandFor(host, [...confined, ...this.#sshd]);
    this.#write(`${host}.login`, `exec ${login.map(shellWord).join(" ")}`);
  }

  async #reboot(host: string): Promise<void> {
    this.reboots.push(host);
    await this.#lab.stop(host, "skepd");
    await this.#lab.stop(host, "dockerd");
    await this.#lab.off(host);
    await this.whileOff(host);
    await this.#lab.on(host);
    await this.allowLogins(host);
  }

  async #prepare(): Promise<void> {
    const home = this.#home;
    mkdirSync(join(home, "sbin"), { recursive: true });
    for (const [name, script] of Object.entries(STAND_INS))
      this.#write(`sbin/${name}`, `#!/bin/sh\n${script}`);
    await runProgram(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", join(home, "key")]);
    this.#write("known_hosts", `* ${readFileSync(join(home, "key.pub"), "utf8")}`);
    this.#write(
      "config",
      `UserKnownHostsFile ${home}/known_hosts\nIdentitiesOnly yes\nProxyCommand sh ${home}/%h.login`,
    );
    this.#write("ssh", `#!/bin/sh\nexec /usr/bin/ssh -F ${home}/config -i ${home}/key "$@"`);
    const settings = [
      `HostKey ${home}/key`,
      `AuthorizedKeysFile ${home}/key.pub`,
      "StrictModes no",
      "SetEnv TMPDIR=/run PATH=/usr/sbin:/usr/bin",
      'ForceCommand mkdir -p /var/lib /var/log; eval "$SSH_ORIGINAL_COMMAND"',
    ];
    this.#write("sshd_config", settings.join("\n"));
    this.#sshd = [
      ...(await sshdCommand(home)),
      "-i",
      "-f",
      `${home}/sshd_config`,
      "-E",
      "/run/sshd.log",
    ];
  }

  #write(name: string, text: string): void {
    const path = join(this.#home, name);
    writeFileSync(`${path}.new`, `${text}\n`, { mode: 0o700 });
    renameSync(`${path}.new`, path);
  }
}
