/**
 * Finds a chain of another nftables table that blocks the connections of tasks. Skep cannot repair
 * that, because a packet that any table drops stays dropped. A rule that is not understood may accept
 * them, so that a firewall that works is not reported.
 */

type Chains = ReadonlyMap<string, readonly string[]>;

/** The tables of Skep and Docker, and those of iptables, in which both have their own rules. */
const KNOWN_TABLE = /^\w+ (?:skep|docker)|^ip (?:filter|nat|raw|mangle|security)$/;
/** Rules that the first packet of a task's connection does not match. */
const OTHER_TRAFFIC = [
  /^ct state (?!.*(?:new|!=))/,
  /^ct status dnat /,
  /^iifname "(?!s)[^"]*" /,
  /^oifname "(?:docker|br-)[^"]*" /,
];
/** Traffic between tasks does not match such a rule, although their traffic to the outside may. */
const TO_OUTSIDE = /^(?:iifname \S+ )?oifname "(?!s)[^"]*" /;
const DROPS_ALL = /^(?:counter )?(?:drop|reject)\b/;

/** @param listing of `nft list tables` @returns such as `inet filter` */
export function foreignTables(listing: string): string[] {
  const tables: readonly string[] = listing.match(/(?<=^table )(?:inet|ip) [\w-]+$/gm) ?? [];
  return tables.filter((table) => !KNOWN_TABLE.test(table));
}

/**
 * @param listing of `nft --stateless list table`
 * @param bridges `filtered`: the traffic within a bridge also passes the firewall
 */
export function blockingChain(
  listing: string,
  bridges: "filtered" | "unfiltered",
): string | undefined {
  if (listing.includes("flags dormant")) return undefined;
  const chains = parseChains(listing);
  const ignored = bridges === "filtered" ? [...OTHER_TRAFFIC, TO_OUTSIDE] : OTHER_TRAFFIC;
  for (const [name, [hook = "", ...rules]] of chains) {
    if (!hook.includes("hook forward")) continue;
    const dropsRest = hook.includes("policy drop") || DROPS_ALL.test(rules.at(-1) ?? "");
    if (dropsRest && !mayAccept(rules, chains, ignored)) return name;
  }
  return undefined;
}

/** The kernel refuses chains that call each other in a circle. */
function mayAccept(rules: readonly string[], chains: Chains, ignored: readonly RegExp[]): boolean {
  return rules.some((rule) => {
    if (ignored.some((pattern) => pattern.test(rule))) return false;
    if (/\b(?:accept|return|vmap|queue|xt)\b/.test(rule)) return true;
    const target = /\b(?:jump|goto) (\S+)/.exec(rule.replace(/"[^"]*"/g, ""))?.[1];
    return target !== undefined && mayAccept(chains.get(target) ?? [], chains, ignored);
  });
}

function parseChains(listing: string): Chains {
  const chains = new Map<string, readonly string[]>();
  for (const [, name = "", body = ""] of listing.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}/gms))
    chains.set(name, body.trim().split(/\n\s*/));
  return chains;
}
