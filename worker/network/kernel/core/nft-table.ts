/** An nftables table in the syntax of `nft`, and its changes as the commands of one file. */
import {
  type Elements,
  EMPTY_TABLE,
  type PresentTable,
  ruleDigest,
  type Table,
  type TableChange,
  tableChanges,
} from "./table-changes.js";

export type NftTable = Table<NftSet, NftChain>;

export interface NftSet {
  readonly kind: "set" | "map";
  /** The part between the braces before the elements: type and flags. */
  readonly definition: string;
  readonly elements: Elements;
}

export interface NftChain {
  /** `type nat hook output priority -100; policy accept;`, or empty for a chain without a hook. */
  readonly hook: string;
  readonly rules: readonly string[];
}

/** Replaces the table of that name, if there is one. */
export function replaceTable(table: NftTable): string {
  const { family, name } = table;
  return `${removeTable(table)}add table ${family} ${name}\n${diffTable(EMPTY_TABLE, table)}`;
}

/** Does nothing if the table does not exist. */
export function removeTable({ family, name }: Pick<NftTable, "family" | "name">): string {
  return `add table ${family} ${name}\ndelete table ${family} ${name}\n`;
}

/** Commands from `present` to `wanted`; empty if they are equal. */
export function diffTable(present: PresentTable, wanted: NftTable): string {
  return tableChanges(present, wanted)
    .flatMap((change) => commandsOf(change, `${wanted.family} ${wanted.name} ${change.name}`))
    .map((line) => `${line}\n`)
    .join("");
}

function commandsOf(change: TableChange<NftSet, NftChain>, at: string): string[] {
  const command = `${change.kind} ${at}`;
  switch (change.kind) {
    case "add set":
      return [`add ${change.set.kind} ${at} { ${change.set.definition}; }`];
    case "add chain":
      return [change.chain.hook === "" ? command : `${command} { ${change.chain.hook} }`];
    case "add rule":
      return change.chain.rules.map((rule) => `${command} ${rule} comment "${ruleDigest(rule)}"`);
    case "add element": {
      const texts = change.pairs.map(([key, value]) => (value === "" ? key : `${key} : ${value}`));
      return [`${command} { ${texts.join(", ")} }`];
    }
    case "delete element":
      return [`${command} { ${change.pairs.map(([key]) => key).join(", ")} }`];
    case "flush chain":
    case "delete chain":
    case "delete set":
      return [command];
  }
}
