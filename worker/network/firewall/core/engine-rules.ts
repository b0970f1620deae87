/**
 * Docker's rules in the output of `iptables-save`, and how to put them back. Docker writes them only
 * when it starts or creates something. Without them its containers reach nothing outside, its ports are
 * not forwarded, and it cannot create a network.
 */

export interface TableRules {
  readonly chains: readonly string[];
  /** Each begins with `-A CHAIN`. */
  readonly rules: readonly string[];
}

/** Docker's rules, by the name of their table. */
export type EngineRules = ReadonlyMap<string, TableRules>;

const BRIDGE = String.raw`(?:docker0|docker_gwbridge|br-[0-9a-f]{12}|skep[\dx]+)`;
/** `DOCKER-USER` counts, because a port must not return without the rules that restrict it. */
const ENGINE_RULES = [
  /^-A DOCKER\S* /,
  /^-A (?:FORWARD|PREROUTING|OUTPUT) .*-j DOCKER\S*$/,
  new RegExp(`^-A FORWARD -i (${BRIDGE}) (?:! )?-o \\1 -j (?:ACCEPT|DROP)$`),
  new RegExp(`^-A FORWARD -o ${BRIDGE} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT$`),
  new RegExp(`^-A POSTROUTING .*-o ${BRIDGE} .*-j MASQUERADE$`),
  /^-A POSTROUTING -s (\S+) -d \1 .*-j MASQUERADE$/,
  new RegExp(`^-A PREROUTING -d \\S+ ! -i (?:${BRIDGE}|lo) .*-j DROP$`),
];
const NO_RULES: TableRules = { chains: [], rules: [] };

export function parseEngineRules(saved: string): EngineRules {
  const tables = new Map<string, TableRules>();
  for (const section of saved.split(/^\*/m).slice(1)) {
    const [name = "", ...lines] = section.split("\n");
    tables.set(name, {
      chains: section.match(/(?<=^:)DOCKER\S*/gm) ?? [],
      rules: lines.filter((line) => ENGINE_RULES.some((pattern) => pattern.test(line))),
    });
  }
  return tables;
}

/**
 * Docker empties most of its chains when it restarts, and briefly removes single calls of them. It
 * never removes all calls from `FORWARD`, or all of its rules for NAT.
 */
export function isFlushed(tables: EngineRules, known?: EngineRules): boolean {
  if (
    known !== undefined &&
    masquerades(known) &&
    (tables.get("nat") ?? NO_RULES).rules.length === 0
  )
    return true;
  const { rules } = tables.get("filter") ?? NO_RULES;
  return !rules.some((rule) => chainOf(rule) === "FORWARD" && rule.includes("-j DOCKER"));
}

/** The input for `iptables-restore --noflush`. A chain of Docker's that has rules is left as it is. */
export function restoreCommands(known: EngineRules, present: EngineRules): string[] {
  // Each table is a transaction. If one fails, `filter` must still show the flush.
  const names = [...known.keys()].filter((name) => name !== "filter");
  return [...names, "filter"].flatMap((name) => {
    const commands = tableCommands(known.get(name) ?? NO_RULES, present.get(name) ?? NO_RULES);
    return commands.length === 0 ? [] : [`*${name}`, ...commands, "COMMIT"];
  });
}

function tableCommands(known: TableRules, present: TableRules): string[] {
  const filled = new Set(present.rules.map(chainOf).filter((name) => known.chains.includes(name)));
  const missing = known.rules.filter(
    (rule) => !filled.has(chainOf(rule)) && !present.rules.includes(rule),
  );
  const forward = missing.filter((rule) => chainOf(rule) === "FORWARD");
  return [
    ...known.chains.filter((name) => !present.chains.includes(name)).map((name) => `-N ${name}`),
    ...missing.filter((rule) => chainOf(rule) !== "FORWARD"),
    // Docker, too, puts these before the rules of others.
    ...forward.toReversed().map((rule) => rule.replace(/^-A/, "-I")),
  ];
}

function masquerades(tables: EngineRules): boolean {
  return (tables.get("nat") ?? NO_RULES).rules.some((rule) => chainOf(rule) === "POSTROUTING");
}

function chainOf(rule: string): string {
  return rule.split(" ")[1] ?? "";
}
