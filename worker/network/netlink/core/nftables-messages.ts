/** Reads and changes the tables of a task with the messages of `linux/netfilter/nf_tables.h`. */
import { addressBytes, addressOfBytes } from "../../../../shared/model/ip-address.js";
import {
  EMPTY_TABLE,
  FOREIGN_RULE,
  type PresentTable,
  ruleDigest,
  type TableChange,
  tableChanges,
} from "../../kernel/core/table-changes.js";
import {
  attributeList,
  attributesOf,
  FLAGS,
  joined,
  message,
  nested,
  text,
  textOf,
  uint32,
  viewOf,
} from "./netlink.js";
import {
  data,
  expressionsOf,
  FAMILIES,
  fieldAttributes,
  type Fields,
  NFTA_DATA,
  NFTA_LIST_ELEM,
  type TaskChain,
  type TaskSet,
  type TaskTable,
} from "./task-rules.js";

const NFNL_SUBSYS_NFTABLES = 10;
const NFNL_MSG_BATCH_BEGIN = 0x10;
const NFNL_MSG_BATCH_END = 0x11;
/** The type of a message is the sum of an object and a verb. */
const OBJECTS = { table: 0, chain: 3, rule: 6, set: 9, element: 12, generation: 15 } as const;
const VERBS = { add: 0, get: 1, delete: 2 } as const;
/** The size of `struct nfgenmsg`, with which each message begins. */
const HEADER_BYTES = 4;

/** The first field of every object names its table. */
const TABLE = 1;
const NFTA_CHAIN = { NAME: 3, HOOK: 4, TYPE: 7 } as const;
const NFTA_HOOK = { HOOKNUM: 1, PRIORITY: 2 } as const;
const NFTA_RULE = { CHAIN: 2, EXPRESSIONS: 4, USERDATA: 7 } as const;
const NFTA_SET = {
  NAME: 2,
  FLAGS: 3,
  KEY_TYPE: 4,
  KEY_LEN: 5,
  DATA_TYPE: 6,
  DATA_LEN: 7,
  ID: 10,
} as const;
const NFTA_SET_ELEM_LIST = { SET: 2, ELEMENTS: 3 } as const;
const NFTA_SET_ELEM = { KEY: 1, DATA: 2 } as const;
const NFTA_VERDICT = { CODE: 1, CHAIN: 2 } as const;
const NFTA_GEN_ID = 1;

const NF_INET_LOCAL_OUT = 3;
const NFT_SET_ANONYMOUS = 0x1;
const NFT_SET_MAP = 0x8;
const NFT_GOTO = -4;
/** Only `nft` reads these types, to list the elements. A concatenation has six bits for each part. */
const TYPES = { ip: 7, ip6: 8, mark: 19, verdict: 0xff_ff_ff_00 } as const;
const TYPE_BITS = 6;
const MARK_BYTES = 4;
/** The type and the length of a comment precede it in a rule's user data. */
const COMMENT = 0;
const COMMENT_HEADER_BYTES = 2;

type Named = Pick<TaskTable, "family" | "name">;
type Request = readonly [keyof typeof VERBS, keyof typeof OBJECTS, Fields?];

/**
 * Encodes the changes from `present` to `wanted` as one batch. The kernel acknowledges only the
 * last change.
 * @param present is undefined to replace any table of that name
 * @returns undefined if the tables are equal
 */
export function transaction(
  present: PresentTable | undefined,
  wanted: TaskTable,
): Uint8Array | undefined {
  // Adding the table first lets its deletion succeed.
  const recreateTable: Request[] = [
    ["add", "table"],
    ["delete", "table"],
    ["add", "table"],
  ];
  const changes = tableChanges(present ?? EMPTY_TABLE, wanted);
  const requests = changes.flatMap((change) => requestsOf(change, wanted));
  if (present === undefined) requests.unshift(...recreateTable);
  if (requests.length === 0) return undefined;
  const messages = requests.map((request, at) => {
    const flags = request[0] === "add" ? FLAGS.create | FLAGS.append : 0;
    return encode(wanted, request, at === requests.length - 1 ? flags | FLAGS.acknowledge : flags);
  });
  const subsystem = Uint8Array.of(0, 0, 0, NFNL_SUBSYS_NFTABLES);
  return joined([
    message(NFNL_MSG_BATCH_BEGIN, 0, subsystem),
    ...messages,
    message(NFNL_MSG_BATCH_END, 0, subsystem),
  ]);
}

function requestsOf(change: TableChange<TaskSet, TaskChain>, table: TaskTable): Request[] {
  const name = text(change.name);
  switch (change.kind) {
    case "add set":
      return [["add", "set", { [NFTA_SET.NAME]: name, ...setFields(change.set, table) }]];
    case "add chain":
      return [["add", "chain", { [NFTA_CHAIN.NAME]: name, ...hookFields(change.chain) }]];
    case "add rule":
      return change.chain.rules.map((rule) => {
        const comment = text(ruleDigest(rule));
        const fields = {
          [NFTA_RULE.CHAIN]: name,
          [NFTA_RULE.EXPRESSIONS]: expressionsOf(rule, table.family),
          [NFTA_RULE.USERDATA]: Uint8Array.of(COMMENT, comment.length, ...comment),
        };
        return ["add", "rule", fields];
      });
    case "add element":
    case "delete element": {
      const verb = change.kind === "add element" ? "add" : "delete";
      const list = change.pairs.map(([key, value]) => element(key, verb === "add" ? value : ""));
      return [
        [verb, "element", { [NFTA_SET_ELEM_LIST.SET]: name, [NFTA_SET_ELEM_LIST.ELEMENTS]: list }],
      ];
    }
    case "flush chain":
      return [["delete", "rule", { [NFTA_RULE.CHAIN]: name }]];
    case "delete chain":
      return [["delete", "chain", { [NFTA_CHAIN.NAME]: name }]];
    case "delete set":
      return [["delete", "set", { [NFTA_SET.NAME]: name }]];
  }
}

function setFields({ key, value }: TaskSet, { family }: Named): Fields {
  const type = TYPES[family];
  const length = FAMILIES[family].addressBytes;
  return {
    // The kernel requires an id, but rules and elements find their set by its name.
    [NFTA_SET.ID]: 1,
    [NFTA_SET.KEY_TYPE]: key === "address" ? type : (type << TYPE_BITS) | TYPES.mark,
    [NFTA_SET.KEY_LEN]: key === "address" ? length : length + MARK_BYTES,
    ...(value !== undefined && { [NFTA_SET.FLAGS]: NFT_SET_MAP }),
    ...(value === "verdict" && { [NFTA_SET.DATA_TYPE]: TYPES.verdict }),
    ...(value === "address" && { [NFTA_SET.DATA_TYPE]: type, [NFTA_SET.DATA_LEN]: length }),
  };
}

function hookFields({ output }: TaskChain): Fields {
  if (output === undefined) return {};
  const hook = fieldAttributes({
    [NFTA_HOOK.HOOKNUM]: NF_INET_LOCAL_OUT,
    [NFTA_HOOK.PRIORITY]: output.priority,
  });
  return { [NFTA_CHAIN.HOOK]: hook, [NFTA_CHAIN.TYPE]: text(output.type) };
}

function element(key: string, value: string): Uint8Array {
  const [address = "", ...marks] = key.split(" . ");
  const keyBytes = joined([addressBytes(address), ...marks.map((mark) => uint32(Number(mark)))]);
  const fields = {
    [NFTA_SET_ELEM.KEY]: data(keyBytes),
    ...(value !== "" && { [NFTA_SET_ELEM.DATA]: valueData(value) }),
  };
  return nested(NFTA_LIST_ELEM, ...fieldAttributes(fields));
}

function valueData(value: string): Uint8Array[] {
  const [, chain] = value.split("goto ");
  if (chain === undefined) return data(addressBytes(value));
  const verdict = fieldAttributes({
    [NFTA_VERDICT.CODE]: NFT_GOTO,
    [NFTA_VERDICT.CHAIN]: text(chain),
  });
  return [nested(NFTA_DATA.VERDICT, ...verdict)];
}

function encode(
  { family, name }: Named,
  [verb, object, fields]: Request,
  flags: number,
): Uint8Array {
  const header = Uint8Array.of(FAMILIES[family].number, 0, 0, 0);
  const type = (NFNL_SUBSYS_NFTABLES << 8) | (OBJECTS[object] + VERBS[verb]);
  return message(type, flags, header, ...fieldAttributes({ [TABLE]: text(name), ...fields }));
}

/** Asks for the generation of the ruleset, which every transaction raises by one. */
export const GET_GENERATION = message(
  (NFNL_SUBSYS_NFTABLES << 8) | (OBJECTS.generation + VERBS.get),
  FLAGS.acknowledge,
  new Uint8Array(HEADER_BYTES),
);

export function generationOf([reply]: readonly Uint8Array[]): number {
  return numberOf(attributesOf(reply, HEADER_BYTES).get(NFTA_GEN_ID));
}

export function listObjects(table: Named, object: "chain" | "rule" | "set"): Uint8Array {
  return encode(table, ["get", object], FLAGS.dump);
}

export function listElements(table: Named, set: string): Uint8Array {
  return encode(table, ["get", "element", { [NFTA_SET_ELEM_LIST.SET]: text(set) }], FLAGS.dump);
}

/** @returns the digests of the rules of each chain */
export function parseChains(
  table: Named,
  chains: readonly Uint8Array[],
  rules: readonly Uint8Array[],
): PresentTable["chains"] {
  const found = new Map<string, string[]>();
  for (const chain of objectsOf(table, chains)) found.set(textOf(chain.get(NFTA_CHAIN.NAME)), []);
  for (const rule of objectsOf(table, rules)) {
    const comment = textOf(rule.get(NFTA_RULE.USERDATA)?.subarray(COMMENT_HEADER_BYTES));
    found.get(textOf(rule.get(NFTA_RULE.CHAIN)))?.push(comment || FOREIGN_RULE);
  }
  return found;
}

/** Returns the names of the sets, without the anonymous sets, which belong to their rules. */
export function parseSetNames(table: Named, sets: readonly Uint8Array[]): string[] {
  return objectsOf(table, sets)
    .filter((set) => (numberOf(set.get(NFTA_SET.FLAGS)) & NFT_SET_ANONYMOUS) === 0)
    .map((set) => textOf(set.get(NFTA_SET.NAME)));
}

export function parseElements(table: Named, replies: readonly Uint8Array[]): Map<string, string> {
  const { addressBytes: length } = FAMILIES[table.family];
  const elements = new Map<string, string>();
  for (const reply of objectsOf(table, replies))
    for (const [, listed] of attributeList(reply.get(NFTA_SET_ELEM_LIST.ELEMENTS))) {
      const fields = attributesOf(listed);
      const key =
        attributesOf(fields.get(NFTA_SET_ELEM.KEY)).get(NFTA_DATA.VALUE) ?? new Uint8Array();
      const mark = key.length > length ? ` . ${viewOf(key).getUint32(length, true)}` : "";
      elements.set(
        addressOfBytes(key.subarray(0, length)) + mark,
        valueText(fields.get(NFTA_SET_ELEM.DATA)),
      );
    }
  return elements;
}

function valueText(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return "";
  const value = attributesOf(bytes);
  const address = value.get(NFTA_DATA.VALUE);
  if (address !== undefined) return addressOfBytes(address);
  const verdict = attributesOf(value.get(NFTA_DATA.VERDICT));
  const code = numberOf(verdict.get(NFTA_VERDICT.CODE));
  return code === NFT_GOTO ? `goto ${textOf(verdict.get(NFTA_VERDICT.CHAIN))}` : `verdict ${code}`;
}

/**
 * Parses the replies and keeps the objects of this table, since the kernel lists the chains of all.
 */
function objectsOf({ name }: Named, replies: readonly Uint8Array[]): Map<number, Uint8Array>[] {
  return replies
    .map((reply) => attributesOf(reply, HEADER_BYTES))
    .filter((fields) => textOf(fields.get(TABLE)) === name);
}

function numberOf(bytes: Uint8Array | undefined): number {
  return bytes === undefined ? 0 : viewOf(bytes).getInt32(0);
}
