/** The services, messages and enums of `proto/`, with each field as it is written. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const PROTO_FOLDER = fileURLToPath(new URL("../../../proto", import.meta.url));

/** Fields and values by number, methods by name. */
type Block = Record<string, string>;

/** By kind (`services`, `messages`, `enums`) and full name. */
type Protocol = Record<string, Record<string, Block>>;

export function protocol(): Protocol {
  const found: Protocol = {};
  for (const file of readdirSync(PROTO_FOLDER).filter((name) => name.endsWith(".proto"))) {
    const text = readFileSync(join(PROTO_FOLDER, file), "utf8").replaceAll(/\/\/.*/g, "");
    const scope = /^package ([\w.]+);/m.exec(text)?.[1] ?? "";
    readBlock(text.match(/"[^"]*"|[\w.]+|[^\s\w]/g) ?? [], scope, found);
  }
  return found;
}

/** Consumes the tokens up to the end of the block, and enters nested blocks in `found`. */
function readBlock(tokens: string[], scope: string, found: Protocol): Block {
  const block: Block = {};
  let words: string[] = [];
  for (let token = tokens.shift(); token !== undefined && token !== "}"; token = tokens.shift()) {
    if (token !== ";" && token !== "{") {
      words.push(token);
      continue;
    }
    const [kind = "", name = ""] = words;
    const equals = words.indexOf("=");
    if (kind === "rpc") {
      block[name] = words.slice(2).join(" ");
      if (token === "{") readBlock(tokens, scope, found);
    } else if (kind === "oneof") {
      for (const [number, field] of Object.entries(readBlock(tokens, scope, found)))
        block[number] = `oneof ${name} ${field}`;
    } else if (token === "{") {
      const nested = readBlock(tokens, `${scope}.${name}`, found);
      (found[`${kind}s`] ??= {})[`${scope}.${name}`] = nested;
    } else if (equals > 0 && kind !== "option")
      block[words[equals + 1]!] = words.slice(0, equals).join(" ");
    words = [];
  }
  return block;
}
