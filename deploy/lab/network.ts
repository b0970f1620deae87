/**
 * The network between the hosts: a bridge in its own network namespace, the switch, with a veth
 * pair to each host. The machine's own network namespace is not involved, so its firewall does not
 * apply and its configuration does not change.
 *
 *     switch:  br0 ─┬─ host1 ═══ eth0 :host1
 *                   ├─ host2 ═══ eth0 :host2
 *                   └─ host3 ═══ eth0 :host3
 *
 * A host is disconnected at the switch's end: its interface loses the carrier but keeps address and
 * routes, and the host cannot undo it.
 */
import { commandInNetworkOf } from "./host-command.js";
import { type LabHost, PREFIX_LENGTH } from "./layout.js";
import { PARTITIONS_TABLE } from "./partitions.js";
import { runProgram } from "./run-program.js";

/** `off`: the host is not running. */
export type LinkState = "up" | "cut" | "off";

/** Bridged frames bypass netfilter's IP hooks, whatever rules the machine has. */
const MAKE_SWITCH = `
  set -e
  ip link set lo up
  for rule in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e "$rule" ] || echo 0 > "$rule"; done
  ip link add br0 type bridge
  ip link set br0 up
  nft "$1"
`;

const PLUG_IN = `
  set -e
  name=$1 pid=$2
  ip link delete "$name" 2>/dev/null || :
  ip link add "$name" type veth peer name eth0 netns "$pid"
  ip link set "$name" master br0
  ip link set "$name" up
`;

/** Forwarding stays off: dockerd enables it, and only then sets the FORWARD policy to DROP. */
const CONFIGURE = `
  set -e
  echo 0 > /proc/sys/net/ipv4/ip_forward
  ip link set lo up
  ip address add "$1" dev eth0
  ip link set eth0 up
`;

/** @param switchPid is the init process of the switch. */
export async function makeSwitch(switchPid: number, signal: AbortSignal): Promise<void> {
  await runProgram(
    commandInNetworkOf(switchPid, ["sh", "-c", MAKE_SWITCH, "sh", PARTITIONS_TABLE]),
    { signal },
  );
}

export async function connectHost(
  switchPid: number,
  { name, address }: LabHost,
  hostPid: number,
  signal: AbortSignal,
): Promise<void> {
  const plug = ["sh", "-c", PLUG_IN, "sh", name, String(hostPid)] as const;
  await runProgram(commandInNetworkOf(switchPid, plug), { signal });
  const configure = ["sh", "-c", CONFIGURE, "sh", `${address}/${PREFIX_LENGTH}`] as const;
  await runProgram(commandInNetworkOf(hostPid, configure), { signal });
}

/**
 * Removes the host's link at once. The kernel would remove an unused network namespace only after a
 * delay.
 */
export async function disconnectHost(switchPid: number, host: string): Promise<void> {
  await runProgram(commandInNetworkOf(switchPid, ["ip", "link", "delete", host]));
}

export async function setLink(switchPid: number, host: string, state: "up" | "cut"): Promise<void> {
  const word = state === "up" ? "up" : "down";
  await runProgram(commandInNetworkOf(switchPid, ["ip", "link", "set", host, word]));
}

/** Link state of every running host, read from the kernel. */
export async function linkStates(switchPid: number): Promise<ReadonlyMap<string, LinkState>> {
  const stdout = await runProgram(commandInNetworkOf(switchPid, ["ip", "-json", "link", "show"]));
  const links = JSON.parse(stdout) as { ifname: string; flags: readonly string[] }[];
  return new Map(links.map(({ ifname, flags }) => [ifname, flags.includes("UP") ? "up" : "cut"]));
}
