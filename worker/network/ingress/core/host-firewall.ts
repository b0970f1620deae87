/**
 * Our chains in the host's own firewall (iptables). `SKEP-FORWARD` accepts what a forward policy or
 * Docker's rules would drop: traffic of published ports, and traffic within a network. It follows
 * the user's rules, as Docker's chains do, so that whatever the user drops stays dropped.
 * `SKEP-INPUT` accepts the DNS queries of tasks that have just started: later ones are answered in
 * the task's namespace.
 *
 * Traffic between networks never reaches these rules: our nftables table has dropped it.
 */
import { isIpv6, type NodeNetworks } from "../../../../shared/model/node-networks.js";
import { GATEWAY_PORT } from "../../dns/core/dns-state.js";
import { bridgeName } from "../../kernel/core/link-names.js";

/** The chain that Docker leaves to its users, and calls first. */
const USER_CHAIN = "DOCKER-USER";
const USER_JUMP = `-A FORWARD -j ${USER_CHAIN}`;
/** Every bridge of ours; see `bridgeName`. */
const OUR_BRIDGES = "skep+";

export const FIREWALL_TABLES = ["filter", "raw"] as const;
export type FirewallTable = (typeof FIREWALL_TABLES)[number];

/** A chain of ours and the built-in chain that calls it. */
interface Chain {
  readonly chain: string;
  readonly hook: "FORWARD" | "INPUT" | "PREROUTING";
}

const CHAINS: Readonly<Record<FirewallTable, readonly Chain[]>> = {
  filter: [
    { chain: "SKEP-FORWARD", hook: "FORWARD" },
    { chain: "SKEP-INPUT", hook: "INPUT" },
  ],
  raw: [{ chain: "SKEP-DIRECT", hook: "PREROUTING" }],
};

/** Rules as `iptables -S` prints them. */
const FORWARD_RULES = [
  `-i ${OUR_BRIDGES} -o ${OUR_BRIDGES} -j ACCEPT`,
  `-o ${OUR_BRIDGES} -m conntrack --ctstate DNAT --ctdir ORIGINAL -j ACCEPT`,
  `-i ${OUR_BRIDGES} -m conntrack --ctstate DNAT --ctdir REPLY -j ACCEPT`,
];

const INPUT_RULES = ["udp", "tcp"].map(
  (protocol) => `-i ${OUR_BRIDGES} -p ${protocol} -m ${protocol} --dport ${GATEWAY_PORT} -j ACCEPT`,
);

/**
 * From version 28 on, Docker drops packets to a container that do not come in over its network's
 * bridge. It knows the bridge of a further subnet by an alternative name, which never matches.
 */
function directAccessRules(network: NodeNetworks["networks"][number]): string[] {
  const cidrs = network.subnets.map(({ cidr }) => cidr).filter((cidr) => !isIpv6(cidr));
  if (cidrs.length < 2) return [];
  return cidrs.map((cidr) => `-d ${cidr} -i ${bridgeName(network)} -j ACCEPT`);
}

/**
 * Commands for `iptables-restore --noflush`; empty if nothing has to change.
 * @param listing lines of `iptables -S` for this table
 * @param networks of this host; none to remove our chains
 */
export function firewallChanges(
  table: FirewallTable,
  listing: readonly string[],
  networks: NodeNetworks["networks"],
): string[] {
  const changes = CHAINS[table].flatMap((chain) => chainChanges(chain, listing, networks));
  return [...changes, ...deletions(listing.filter(isFormerRule))];
}

function chainChanges(
  { chain, hook }: Chain,
  listing: readonly string[],
  networks: NodeNetworks["networks"],
): string[] {
  const jump = `-A ${hook} -j ${chain}`;
  const calls = listing.filter((line) => line.startsWith(`-A ${hook} `));
  const others = calls.filter((line) => line !== jump);
  const isOpen = listing.includes(`-P ${hook} ACCEPT`) && others.length === 0;
  const rules = rulesFor(hook, isOpen ? "open" : "filtered", networks).map(
    (rule) => `-A ${chain} ${rule}`,
  );
  const present = listing.filter((line) => line.startsWith(`-A ${chain} `));
  const at = hook === "FORWARD" ? placeInForward(others) : 0;
  const removed = deletions(calls.filter((line) => line === jump));
  if (rules.length === 0) {
    const isThere = listing.includes(`-N ${chain}`);
    return [...removed, ...(isThere ? [`-F ${chain}`, `-X ${chain}`] : [])];
  }
  const isInPlace = removed.length === 1 && calls[at] === jump;
  if (isInPlace && present.join("\n") === rules.join("\n")) return [];
  // Declaring a chain creates or empties it.
  const declared = `:${chain} - [0:0]`;
  return [declared, ...rules, ...removed, `-I ${hook} ${at + 1} -j ${chain}`];
}

/** @param state `open`: nothing there could drop a packet, so the host's firewall is left alone */
function rulesFor(
  hook: Chain["hook"],
  state: "open" | "filtered",
  networks: NodeNetworks["networks"],
): readonly string[] {
  if (networks.length === 0) return [];
  if (hook === "PREROUTING") return networks.flatMap(directAccessRules);
  if (state === "open") return [];
  return hook === "FORWARD" ? FORWARD_RULES : INPUT_RULES;
}

/**
 * After the user's rules and before Docker's, which drop what they do not know. Without Docker's
 * chain for users, any rule may be the user's: only a final one that drops everything follows.
 */
function placeInForward(rules: readonly string[]): number {
  const users = rules.indexOf(USER_JUMP);
  if (users !== -1) return users + 1;
  const last = rules.at(-1) ?? "";
  return /^-A FORWARD -j (?:DROP|REJECT)\b/.test(last) ? rules.length - 1 : rules.length;
}

/** Release 0.1.0 wrote its rules into the user's chain. */
function isFormerRule(line: string): boolean {
  return line.startsWith(`-A ${USER_CHAIN} `) && /--comment "skep (?:ingress|network )/.test(line);
}

function deletions(lines: readonly string[]): string[] {
  return lines.map((line) => line.replace(/^-A/, "-D"));
}
