/**
 * Turns the daemon's JSON into the values that Docker's Go client has, so that a template prints the
 * same: durations and times have their own forms, a missing label has no value, and unset fields
 * have the zero value of their type.
 */
import { GoDuration, GoTime } from "./go-time.js";
import { GO_STRUCTS, type GoField } from "./go-types.js";
import { TemplateError } from "./syntax.js";
import { formatValue, GoValue, type ObjectModel } from "./values.js";

/** An address, as Go prints pointers inside other values. */
const POINTER = "0xc000010000";

const BASE64_DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** @param type of `go-types.ts` */
export function goValue(type: string, json: unknown): unknown {
  const isUnset = json === undefined || json === null;
  if (type.startsWith("*")) return isUnset ? null : goValue(type.slice(1), json);
  if (type === "[]byte") return bytesOf((json ?? "") as string);
  if (type.startsWith("[]")) {
    if (isUnset) return printedAs([], null);
    return (json as unknown[]).map((item) => goValue(type.slice(2), item));
  }
  if (type.startsWith("map[]")) {
    if (isUnset) return printedAs({}, null);
    const sorted = Object.entries(json).toSorted(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(sorted.map(([key, item]) => [key, goValue(type.slice(5), item)]));
  }
  switch (type) {
    case "string":
      return json ?? "";
    case "int":
    case "float":
      return json ?? 0;
    case "bool":
      return json ?? false;
    case "any":
      return json;
    case "Duration":
      return new GoDuration((json ?? 0) as number);
    case "Time":
      return new GoTime((json ?? undefined) as string | undefined);
    default:
      return new GoStruct(type, (json ?? {}) as Readonly<Record<string, unknown>>);
  }
}

class GoStruct extends GoValue {
  readonly #type: string;
  readonly #json: Readonly<Record<string, unknown>>;

  constructor(type: string, json: Readonly<Record<string, unknown>>) {
    super();
    this.#type = type;
    this.#json = json;
  }

  /** @throws TemplateError */
  field(name: string): unknown {
    const found = this.#find(name);
    if (found !== undefined) return this.#valueOf(found);
    for (const { type } of this.#fields.filter(({ isEmbedded }) => isEmbedded)) {
      const embedded = new GoStruct(type, this.#json);
      if (embedded.#find(name) !== undefined) return embedded.field(name);
    }
    // Fields by which Skep extends the API.
    if (Object.hasOwn(this.#json, name)) return this.#json[name];
    throw new TemplateError(`no field "${name}" (there are: ${this.#names().join(", ")})`);
  }

  override toString(): string {
    const values = this.#fields.map((field) => {
      const value = this.#valueOf(field);
      return field.type.startsWith("*") && value !== null ? POINTER : formatValue(value);
    });
    // `swarm.Version` prints as its number.
    return this.#type === "Version" ? values.join("") : `{${values.join(" ")}}`;
  }

  /** The fields keep their order, and those that the daemon left out are left out. */
  toJSON(): object {
    const known = this.#fields.flatMap((field): [string, unknown][] => {
      if (field.isEmbedded) return Object.entries(new GoStruct(field.type, this.#json).#ownJson());
      const isSent = Object.hasOwn(this.#json, field.jsonName);
      return isSent ? [[field.jsonName, this.#valueOf(field)]] : [];
    });
    return { ...Object.fromEntries(known), ...this.#extensions(known.map(([name]) => name)) };
  }

  #ownJson(): object {
    const sent = this.#fields.filter(({ jsonName }) => Object.hasOwn(this.#json, jsonName));
    return Object.fromEntries(sent.map((field) => [field.jsonName, this.#valueOf(field)]));
  }

  #extensions(known: readonly string[]): object {
    return Object.fromEntries(Object.entries(this.#json).filter(([name]) => !known.includes(name)));
  }

  get #fields(): readonly GoField[] {
    return GO_STRUCTS.get(this.#type) ?? [];
  }

  #find(name: string): GoField | undefined {
    return this.#fields.find((field) => field.name === name);
  }

  #valueOf({ type, jsonName, isEmbedded }: GoField): unknown {
    return isEmbedded ? new GoStruct(type, this.#json) : goValue(type, this.#json[jsonName]);
  }

  #names(): string[] {
    return this.#fields.flatMap(({ name, type, isEmbedded }) =>
      isEmbedded ? new GoStruct(type, {}).#names() : [name],
    );
  }
}

/** Prints as a list of numbers, and is base64 in JSON. */
function bytesOf(base64: string): unknown {
  const bits = Array.from(base64.replace(/=+$/, ""), (digit) =>
    BASE64_DIGITS.indexOf(digit).toString(2).padStart(6, "0"),
  ).join("");
  const bytes = (bits.match(/.{8}/g) ?? []).map((byte) => Number.parseInt(byte, 2));
  return printedAs(bytes, base64);
}

function printedAs<T extends object>(value: T, json: unknown): T {
  return Object.defineProperty(value, "toJSON", { value: () => json });
}

/** Maps of Go values: a missing key has no value, which prints as `<no value>`. */
export const GO_MAPS: ObjectModel = {
  field: (object, name) =>
    Object.hasOwn(object, name) ? (object as Record<string, unknown>)[name] : undefined,
  isStruct: () => false,
};
