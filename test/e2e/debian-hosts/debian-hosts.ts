/**
 * Hosts that boot Debian 13 from a disk, with networkd, resolved and logind, and without Docker. They
 * are on the switch of the laptop of `SshHosts`, and tests reach them only as a user does.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { runAfterExit } from "../../../deploy/provision/after-exit.mjs";
import { provideDebianPackages } from "../../../deploy/provision/debian-packages.mjs";
import { shellWord } from "../../../shared/core/shell-word.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { patienceMs } from "../../setup/patience.js";
import { commandIn } from "../../virtual-machine/guest-system.js";
import { machineObstacle } from "../../virtual-machine/virtual-machine.js";
import { eventually } from "../eventually.js";
import { PrivateSystem } from "../private-system.js";
import { SshHosts, SUBNET } from "../ssh-hosts.js";
import { copyDebianDisk } from "./debian-disk.js";
import { type RunningMachine, startEmulated, startOnSharedKernel } from "./machines.js";

type Kernel = "shared" | "emulated";

/** For the tests that run on either kind of host. */
export const KERNEL = chosenKernel();

/** Whether hosts have Debian's own kernel, one processor and 1 GiB. */
export const IS_EMULATED = KERNEL === "emulated";

/** When a test gives up on a boot, or on another change of a host. */
export const HOST_LIMIT_MS = limitOn(KERNEL);

/** Flags of `skep swarm update`. On an emulated host, the login of a test alone can delay a heartbeat for 3 s. */
export const EMULATED_LIMITS = [
  "--dispatcher-heartbeat=10s",
  "--silence-limit=60s",
  "--engine-limit=60s",
  "--session-limit=3m",
];

/** The laptop's name, and the only name that the hosts' DNS server knows. */
export const OUTSIDE = "outside.test";

const DNSMASQ = { name: "dnsmasq", packages: ["dnsmasq-base"], dependencies: "included" } as const;

export class DebianHosts implements AsyncDisposable {
  /** It has the laptop, and no hosts of its own. */
  readonly ssh: SshHosts;
  /** The hosts boot it when they are switched on. */
  kernel: Kernel;
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-disks-"));
  readonly #removal = runAfterExit(["rm", "-rf", this.#folder]);
  readonly #machines = new Map<string, RunningMachine>();

  /** Why this machine cannot run them; undefined if it can. */
  static obstacleTo(...kernels: readonly Kernel[]): string | undefined {
    const devices = kernels.map((kernel) =>
      kernel === "emulated" ? "/dev/net/tun" : "/dev/loop-control",
    );
    const needed = [...devices, "/sbin/mke2fs", "/sbin/debugfs", "/usr/bin/ssh", "/usr/bin/curl"];
    const missing = needed.find((path) => !existsSync(path));
    return PrivateSystem.obstacle ?? machineObstacle() ?? (missing && `there is no ${missing}`);
  }

  /** @param names from `host1` to `host5` */
  static async start(names: readonly string[], kernel: Kernel): Promise<DebianHosts> {
    const dnsmasq = commandIn(await provideDebianPackages(DNSMASQ), "usr/sbin/dnsmasq");
    const hosts = new DebianHosts(await SshHosts.start(0), kernel);
    try {
      await hosts.ssh.program(...dnsmasq).output(dnsmasqOptions(names));
      const publicKey = readFileSync(join(hosts.ssh.laptop.share, "key.pub"), "utf8");
      for (const hostname of names)
        await copyDebianDisk(join(hosts.#folder, hostname), { hostname, publicKey });
      await hosts.switchOn(names);
      return hosts;
    } catch (error) {
      await hosts[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(ssh: SshHosts, kernel: Kernel) {
    this.ssh = ssh;
    this.kernel = kernel;
  }

  /** As `HOST_LIMIT_MS`, for the present kernel. */
  get limitMs(): number {
    return limitOn(this.kernel);
  }

  /** Logs in as `admin`, runs a script as root, and logs out. */
  async on(name: string, script: string, input?: Buffer): Promise<string> {
    const login = [`admin@${name}`, `sudo sh -ec ${shellWord(script)}`];
    const { code, stdout, stderr } = await this.ssh.program("ssh").run(login, input);
    if (code !== 0) throw new Error(`${name}: ${script}: exit ${code}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Resolves once the hosts accept logins. */
  async switchOn(names: readonly string[]): Promise<void> {
    const start = this.kernel === "emulated" ? startEmulated : startOnSharedKernel;
    for (const name of names) {
      const folder = join(this.#folder, name);
      const hardware = { name, folder, macAddress: macAddressOf(name), hub: this.ssh.laptop };
      this.#machines.set(name, await start(hardware));
    }
    for (const name of names)
      await eventually(`${name} accepts logins`, () => this.on(name, "true"), this.limitMs);
  }

  /** Cuts the power of these hosts at once, by default of all that run. */
  async cutPower(names: readonly string[] = [...this.#machines.keys()]): Promise<void> {
    await Promise.all(names.map(async (name) => await this.#machines.get(name)?.cutPower()));
    for (const name of names) this.#machines.delete(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cutPower();
    await this.ssh[Symbol.asyncDispose]();
    rmSync(this.#folder, { recursive: true });
    await this.#removal.dismiss();
  }
}

function chosenKernel(): Kernel {
  const kernel = process.env["SKEP_TEST_KERNEL"] ?? "shared";
  if (kernel === "shared" || kernel === "emulated") return kernel;
  throw new Error(`SKEP_TEST_KERNEL must be shared or emulated, not "${kernel}"`);
}

function limitOn(kernel: Kernel): number {
  return patienceMs((kernel === "emulated" ? 10 : 3) * MINUTE_MS);
}

export function addressOf(name: string): string {
  return name.replace("host", `${SUBNET}.`);
}

function macAddressOf(name: string): string {
  return name.replace("host", "52:54:00:00:00:0");
}

/** The server forwards no queries. */
function dnsmasqOptions(names: readonly string[]): string[] {
  return [
    "--conf-file=/dev/null",
    "--user=root",
    "--interface=br0",
    "--no-resolv",
    "--no-hosts",
    "--local=/#/",
    `--host-record=${OUTSIDE},${SUBNET}.254`,
    "--dhcp-authoritative",
    "--dhcp-leasefile=/run/leases",
    `--dhcp-range=${SUBNET}.0,static,1h`,
    ...names.map((name) => `--dhcp-host=${macAddressOf(name)},${addressOf(name)}`),
  ];
}
