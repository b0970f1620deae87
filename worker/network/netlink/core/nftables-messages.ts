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
  type TaskChain,
  type TaskSet,
  type TaskTable,
} from "./task-rules.js";

const NFTABLES = 10;
const [BATCH_BEGIN, BATCH_END] = [0x10, 0x11];
/** The type of a message is the sum of an object and a verb. */
const OBJECTS = { table: 0, chain: 3, rule: 6, set: 9, element: 12, generation: 15 } as const;
const VERBS = { add: 0, get: 1, delete: 2 } as const;
const HEADER_BYTES = 4;

/** The first field of every object names its table. */
const TABLE = 1;
const CHAIN = { name: 3, hook: 4, type: 7 } as const;
const HOOK = { number: 1, priority: 2 } as const;
const RULE = { chain: 2, expressions: 4, userData: 7 } as const;
const SET = {
  name: 2,
  flags: 3,
  keyType: 4,
  keyLength: 5,
  valueType: 6,
  valueLength: 7,
  id: 10,
} as const;
const ELEMENTS = { set: 2, list: 3 } as const;
const ELEMENT = { key: 1, value: 2 } as const;
const DATA = { value: 1, verdict: 2 } as const;
const VERDICT = { code: 1, chain: 2 } as const;
const GENERATION_ID = 1;

const OUTPUT_HOOK = 3;
const [ANONYMOUS_SET, MAP] = [0x1, 0x8];
const GOTO = -4;
/** Only `nft` reads these types, to list the elements. A concatenation has six bits for each part. */
const TYPES = { ip: 7, ip6: 8, mark: 19, verdict: 0xff_ff_ff_00 } as const;
const [TYPE_BITS, MARK_BYTES] = [6, 4];
/** The type and the length of a comment precede it in a rule's user data. */
const [COMMENT, COMMENT_HEADER_BYTES] = [0, 2];

type Named = Pick<TaskTable, "family" | "name">;
type Request = readonly [keyof typeof VERBS, keyof typeof OBJECTS, Fields?];

/**
 * The kernel acknowledges the last change.
 * @param present undefined to replace any table of that name
 * @returns undefined if the tables are equal
 */
export function transaction(
  present: PresentTable | undefined,
  wanted: TaskTable,
): Uint8Array | undefined {
  // Adding the table first lets its deletion succeed.
  const renewal = present
    ? []
    : (["add", "delete", "add"] as const).map((verb): Request => [verb, "table"]);
  const changes = tableChanges(present ?? EMPTY_TABLE, wanted);
  const requests = [...renewal, ...changes.flatMap((change) => requestsOf(change, wanted))];
  if (requests.length === 0) return undefined;
  const messages = requests.map((request, at) => {
    const flags = request[0] === "add" ? FLAGS.create | FLAGS.append : 0;
    return encode(wanted, request, at === requests.length - 1 ? flags | FLAGS.acknowledge : flags);
  });
  const subsystem = Uint8Array.of(0, 0, 0, NFTABLES);
  return joined([
    message(BATCH_BEGIN, 0, subsystem),
    ...messages,
    message(BATCH_END, 0, subsystem),
  ]);
}

function requestsOf(change: TableChange<TaskSet, TaskChain>, table: TaskTable): Request[] {
  const name = text(change.name);
  switch (change.kind) {
    case "add set":
      return [["add", "set", { [SET.name]: name, ...setFields(change.set, table) }]];
    case "add chain":
      return [["add", "chain", { [CHAIN.name]: name, ...hookFields(change.chain) }]];
    case "add rule":
      return change.chain.rules.map((rule) => {
        const comment = text(ruleDigest(rule));
        const fields = {
          [RULE.chain]: name,
          [RULE.expressions]: expressionsOf(rule, table.family),
          [RULE.userData]: Uint8Array.of(COMMENT, comment.length, ...comment),
        };
        return ["add", "rule", fields];
      });
    case "add element":
    case "delete element": {
      const verb = change.kind === "add element" ? "add" : "delete";
      const list = change.pairs.map(([key, value]) => element(key, verb === "add" ? value : ""));
      return [[verb, "element", { [ELEMENTS.set]: name, [ELEMENTS.list]: list }]];
    }
    case "flush chain":
      return [["delete", "rule", { [RULE.chain]: name }]];
    case "delete chain":
      return [["delete", "chain", { [CHAIN.name]: name }]];
    case "delete set":
      return [["delete", "set", { [SET.name]: name }]];
  }
}

function setFields({ key, value }: TaskSet, { family }: Named): Fields {
  const [type, length] = [TYPES[family], FAMILIES[family].addressBytes];
  return {
    [SET.id]: 1, // required, but rules and elements find their set by its name
    [SET.keyType]: key === "address" ? type : (type << TYPE_BITS) | TYPES.mark,
    [SET.keyLength]: key === "address" ? length : length + MARK_BYTES,
    ...(value !== undefined && { [SET.flags]: MAP }),
    ...(value === "verdict" && { [SET.valueType]: TYPES.verdict }),
    ...(value === "address" && { [SET.valueType]: type, [SET.valueLength]: length }),
  };
}

function hookFields({ output }: TaskChain): Fields {
  if (output === undefined) return {};
  const hook = fieldAttributes({ [HOOK.number]: OUTPUT_HOOK, [HOOK.priority]: output.priority });
  return { [CHAIN.hook]: hook, [CHAIN.type]: text(output.type) };
}

function element(key: string, value: string): Uint8Array {
  const [address = "", ...marks] = key.split(" . ");
  const keyBytes = joined([addressBytes(address), ...marks.map((mark) => uint32(Number(mark)))]);
  const fields = {
    [ELEMENT.key]: data(keyBytes),
    ...(value !== "" && { [ELEMENT.value]: valueData(value) }),
  };
  return nested(1, ...fieldAttributes(fields));
}

function valueData(value: string): Uint8Array[] {
  const [, chain] = value.split("goto ");
  if (chain === undefined) return data(addressBytes(value));
  const verdict = fieldAttributes({ [VERDICT.code]: GOTO, [VERDICT.chain]: text(chain) });
  return [nested(DATA.verdict, ...verdict)];
}

function encode(
  { family, name }: Named,
  [verb, object, fields]: Request,
  flags: number,
): Uint8Array {
  const header = Uint8Array.of(FAMILIES[family].number, 0, 0, 0);
  const type = (NFTABLES << 8) | (OBJECTS[object] + VERBS[verb]);
  return message(type, flags, header, ...fieldAttributes({ [TABLE]: text(name), ...fields }));
}

/** Asks for the generation of the ruleset, which every transaction raises by one. */
export const GET_GENERATION = message(
  (NFTABLES << 8) | (OBJECTS.generation + VERBS.get),
  FLAGS.acknowledge,
  new Uint8Array(HEADER_BYTES),
);

export function generationOf([reply]: readonly Uint8Array[]): number {
  return numberOf(attributesOf(reply, HEADER_BYTES).get(GENERATION_ID));
}

export function listObjects(table: Named, object: "chain" | "rule" | "set"): Uint8Array {
  return encode(table, ["get", object], FLAGS.dump);
}

export function listElements(table: Named, set: string): Uint8Array {
  return encode(table, ["get", "element", { [ELEMENTS.set]: text(set) }], FLAGS.dump);
}

/** @returns the digests of the rules of each chain */
export function parseChains(
  table: Named,
  chains: readonly Uint8Array[],
  rules: readonly Uint8Array[],
): PresentTable["chains"] {
  const found = new Map<string, string[]>();
  for (const chain of objectsOf(table, chains)) found.set(textOf(chain.get(CHAIN.name)), []);
  for (const rule of objectsOf(table, rules)) {
    const comment = textOf(rule.get(RULE.userData)?.subarray(COMMENT_HEADER_BYTES));
    found.get(textOf(rule.get(RULE.chain)))?.push(comment || FOREIGN_RULE);
  }
  return found;
}

/** A set without a name belongs to its rule. */
export function parseSetNames(table: Named, sets: readonly Uint8Array[]): string[] {
  return objectsOf(table, sets).flatMap((set) =>
    (numberOf(set.get(SET.flags)) & ANONYMOUS_SET) === 0 ? textOf(set.get(SET.name)) : [],
  );
}

export function parseElements(table: Named, replies: readonly Uint8Array[]): Map<string, string> {
  const { addressBytes: length } = FAMILIES[table.family];
  const elements = new Map<string, string>();
  for (const reply of objectsOf(table, replies))
    for (const [, listed] of attributeList(reply.get(ELEMENTS.list))) {
      const fields = attributesOf(listed);
      const key = attributesOf(fields.get(ELEMENT.key)).get(DATA.value) ?? new Uint8Array();
      const mark = key.length > length ? ` . ${viewOf(key).getUint32(length, true)}` : "";
      elements.set(
        addressOfBytes(key.subarray(0, length)) + mark,
        valueText(fields.get(ELEMENT.value)),
      );
    }
  return elements;
}

function valueText(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return "";
  const value = attributesOf(bytes);
  const address = value.get(DATA.value);
  if (address !== undefined) return addressOfBytes(address);
  const verdict = attributesOf(value.get(DATA.verdict));
  const code = numberOf(verdict.get(VERDICT.code));
  return code === GOTO ? `goto ${textOf(verdict.get(VERDICT.chain))}` : `verdict ${code}`;
}

/** The kernel lists the chains of all tables. */
function objectsOf({ name }: Named, replies: readonly Uint8Array[]): Map<number, Uint8Array>[] {
  return replies
    .map((reply) => attributesOf(reply, HEADER_BYTES))
    .filter((fields) => textOf(fields.get(TABLE)) === name);
}

function numberOf(bytes: Uint8Array | undefined): number {
  return bytes === undefined ? 0 : viewOf(bytes).getInt32(0);
}
