/**
 * Hosts and containers that are only network namespaces, for tests of the kernel configuration
 * alone. A host has an address on a common switch; a container is attached to a bridge of its host,
 * as by an engine.
 */
import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";

import { runAfterExit } from "../../deploy/provision/after-exit.mjs";

export const PATH = `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin`;

/** Ends the processes in all namespaces with this prefix, and deletes them. */
const DELETE_ALL = `
  for path in /run/netns/"$1"-*; do
    ip netns pids "\${path##*/}" | xargs -r kill -9
    ip netns delete "\${path##*/}"
  done
`;

/** Deletes all its namespaces at the end of its scope, or when this process is killed. */
export class Namespaces implements Disposable {
  /** Unique to this run, because several may run at once. */
  readonly #prefix = `sk${randomBytes(2).toString("hex")}`;
  readonly #names: string[] = [];
  readonly #afterExit = runAfterExit(["sh", "-c", DELETE_ALL, "sh", this.#prefix], { PATH });
  switchName = "";

  /** A namespace with only a loopback device. @returns its name */
  add(role: string): string {
    const name = `${this.#prefix}-${role}`;
    run(["ip", "netns", "add", name]);
    this.#names.push(name);
    runInside(name, ["ip", "link", "set", "lo", "up"]);
    return name;
  }

  /** The bridge that connects the hosts. */
  addSwitch(): string {
    const name = this.add("switch");
    script(name, "ip link add br0 type bridge; ip link set br0 up");
    this.switchName = name;
    return name;
  }

  addHost(role: string, at: string, address: string): string {
    const name = this.add(role);
    run(["ip", "-n", at, "link", "add", role, "type", "veth", "peer", "eth0", "netns", name]);
    script(at, `ip link set ${role} master br0 up`);
    script(
      name,
      `ip addr add ${address} dev eth0; ip link set eth0 up; echo 1 > /proc/sys/net/ipv4/ip_forward`,
    );
    return name;
  }

  /** A container on `bridge` of `host`, with a default route via `gateway`. */
  addContainer(
    role: string,
    host: string,
    { bridge, mac, address, prefix, gateway, mtu = 1450, ipv6 }: ContainerLink,
  ): string {
    const name = this.add(role);
    const veth = `v${role}`;
    if (ipv6 === "off") script(name, "echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6");
    run(["ip", "-n", host, "link", "add", veth, "type", "veth", "peer", "eth0", "netns", name]);
    script(host, `ip link set ${veth} mtu ${mtu} master ${bridge} up`);
    script(
      name,
      `ip link set eth0 address ${mac} mtu ${mtu}; ip addr add ${address}/${prefix} dev eth0; ip link set eth0 up; ip route add default via ${gateway}`,
    );
    return name;
  }

  [Symbol.dispose](): void {
    for (const name of this.#names) run(["ip", "netns", "delete", name]);
    void this.#afterExit.dismiss();
  }
}

export interface ContainerLink {
  readonly bridge: string;
  readonly mac: string;
  readonly address: string;
  readonly prefix: number;
  readonly gateway: string;
  readonly mtu?: number | undefined;
  /** As in an engine's networks without IPv6: the container sends nothing by itself. */
  readonly ipv6?: "off";
}

/** @param name of a namespace, or the path of its file */
export function namespacePath(name: string): string {
  return name.startsWith("/") ? name : `/run/netns/${name}`;
}

/** @returns the standard output @throws with the standard error */
export function runInside(name: string, command: readonly string[], input?: string): string {
  return run(["nsenter", `--net=${namespacePath(name)}`, "--", ...command], input);
}

function script(name: string, text: string): string {
  return runInside(name, ["sh", "-ec", text]);
}

export interface ProgramResult {
  readonly status: number;
  readonly stdout: string;
}

/** Does not block the event loop, and does not throw if the program fails. */
export function resultInside(name: string, command: readonly string[]): Promise<ProgramResult> {
  const child = spawn("nsenter", [`--net=${namespacePath(name)}`, "--", ...command], {
    env: { PATH },
    stdio: ["ignore", "pipe", "ignore"],
  });
  let stdout = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => resolve({ status: code ?? 128, stdout }));
  });
}

function run([program = "", ...args]: readonly string[], input?: string): string {
  const result = spawnSync(program, args, { encoding: "utf8", env: { PATH, LC_ALL: "C" }, input });
  if (result.status === 0) return result.stdout;
  throw new Error(`${program} ${args.join(" ")}: ${result.stderr}${result.error?.message ?? ""}`);
}
