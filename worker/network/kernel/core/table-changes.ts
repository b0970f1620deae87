/**
 * The changes that turn an existing nftables table into the desired one. The kernel applies them as one
 * transaction, whether they reach it as text through `nft`, or as messages through netlink.
 *
 * A set or chain whose definition changes (type, hook) must get another name, so that tables with
 * the same name differ in elements and rules only.
 */
import { formatHash, stableHash } from "../../../../shared/model/stable-hash.js";

export type Family = "ip" | "ip6";

/** Key to value, in nft's syntax; empty values in a plain set. */
export type Elements = ReadonlyMap<string, string>;

export interface SetOfElements {
  readonly elements: Elements;
}

export interface ChainOfRules {
  readonly rules: readonly unknown[];
}

export interface Table<Set = SetOfElements, Chain = ChainOfRules> {
  readonly family: Family;
  readonly name: string;
  readonly sets: ReadonlyMap<string, Set>;
  readonly chains: ReadonlyMap<string, Chain>;
}

/** An existing table, with a digest for each rule. */
export interface PresentTable {
  readonly sets: ReadonlyMap<string, Elements>;
  /** Chain name to the digests of its rules, in order. */
  readonly chains: ReadonlyMap<string, readonly string[]>;
}

export const EMPTY_TABLE: PresentTable = { sets: new Map(), chains: new Map() };

/** Stands for the digest of a rule that is not ours. */
export const FOREIGN_RULE = "foreign";

/** Keeps a line of nft readable, and an attribute of netlink below its 64 KiB. */
const ELEMENTS_PER_CHANGE = 500;

type Pairs = readonly (readonly [key: string, value: string])[];

/** `name` is that of a set or a chain. */
export type TableChange<Set, Chain> = { readonly name: string } & (
  | { readonly kind: "add set"; readonly set: Set }
  | { readonly kind: "add chain" | "add rule"; readonly chain: Chain }
  | { readonly kind: "add element" | "delete element"; readonly pairs: Pairs }
  | { readonly kind: "flush chain" | "delete chain" | "delete set" }
);

/** Written into the rule's comment, because the kernel does not list rules in the form in which they were added. */
export function ruleDigest(rule: unknown): string {
  return formatHash(stableHash(rule));
}

export function digestTable(table: Table): PresentTable {
  return {
    sets: new Map([...table.sets].map(([name, { elements }]) => [name, elements])),
    chains: new Map([...table.chains].map(([name, { rules }]) => [name, rules.map(ruleDigest)])),
  };
}

/** Sets and chains are added before the rules that refer to them, and deleted after those. */
export function tableChanges<Set extends SetOfElements, Chain extends ChainOfRules>(
  present: PresentTable,
  wanted: Table<Set, Chain>,
): TableChange<Set, Chain>[] {
  const changes: TableChange<Set, Chain>[] = [];
  for (const [name, set] of wanted.sets)
    if (!present.sets.has(name)) changes.push({ kind: "add set", name, set });
  for (const [name, chain] of wanted.chains)
    if (!present.chains.has(name)) changes.push({ kind: "add chain", name, chain });
  for (const [name, elements] of present.sets)
    for (const pairs of missingElements(elements, wanted.sets.get(name)?.elements))
      changes.push({ kind: "delete element", name, pairs });
  for (const [name, chain] of wanted.chains) {
    const current = present.chains.get(name) ?? [];
    if (chain.rules.map(ruleDigest).join() === current.join()) continue;
    if (current.length > 0) changes.push({ kind: "flush chain", name });
    changes.push({ kind: "add rule", name, chain });
  }
  for (const [name, { elements }] of wanted.sets)
    for (const pairs of missingElements(elements, present.sets.get(name)))
      changes.push({ kind: "add element", name, pairs });
  const chains = [...present.chains.keys()].filter((name) => !wanted.chains.has(name));
  for (const kind of ["flush chain", "delete chain"] as const)
    for (const name of chains) changes.push({ kind, name });
  for (const name of present.sets.keys())
    if (!wanted.sets.has(name)) changes.push({ kind: "delete set", name });
  return changes;
}

/**
 * Entries of `elements` that `other` lacks or has with another value, in portions. A loop without
 * copies, because both may have tens of thousands of equal entries.
 */
function missingElements(elements: Elements, other: Elements | undefined): Pairs[] {
  const portions: [string, string][][] = [];
  for (const [key, value] of elements) {
    if (other?.get(key) === value) continue;
    const last = portions.at(-1);
    if (last === undefined || last.length === ELEMENTS_PER_CHANGE) portions.push([[key, value]]);
    else last.push([key, value]);
  }
  return portions;
}
