/**
 * Parses YAML into values with positions. Anchors and merge keys are expanded, within limits that
 * hostile files (a few lines that expand to gigabytes) exceed and real ones do not.
 */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseAllDocuments,
  type Scalar,
  type YAMLMap,
} from "yaml";

import { isNestedTooDeeply, missingQuotes } from "../../shared/yaml-problems.js";
import { conflictLine, UNRESOLVED_CONFLICT } from "./core/conflict-markers.js";
import { hasTags } from "./core/merge-tags.js";
import { ComposeFileError, located, noBreakSpaceHint, Problems } from "./core/problems.js";
import {
  list,
  map,
  type MapNode,
  type MergeTag,
  type Plain,
  type Position,
  scalar,
  type YamlNode,
} from "./core/yaml-tree.js";

/** A file may have as much as the API accepts in a request. */
const TEXT_LENGTH_MAX = 4 * 2 ** 20;
/**
 * The count includes expanded anchors. The largest public stack files have a few thousand values.
 */
const VALUES_MAX = 200_000;
/** The total length of all values and keys, including the expanded anchors. */
const CHARACTERS_MAX = 4 * TEXT_LENGTH_MAX;
const DEPTH_MAX = 100;

/** YAML 1.1, which Docker reads, writes file modes like this: `0444`. */
const OCTAL = /^[+-]?0[0-7]+$/;

/** Numbers and dates of YAML 1.1 that are text in YAML 1.2. */
const OLD_NUMBER = /^[+-]?(\d+_[\d_]*(\.\d*)?|0b[01]+)$/;
const OLD_DATE = /^\d{4}-\d\d?-\d\d?([Tt ]\d\d?:\d\d?:\d\d?[\d.:Z+-]*)?$/;

const MERGE_TAGS: Readonly<Record<string, MergeTag>> = {
  "!reset": "reset",
  "!override": "override",
};

/**
 * @param file the name that positions get
 * @param problems collects the warnings
 * @returns one value per document that is not empty
 * @throws ComposeFileError
 */
export function parseYaml(text: string, file: string, problems = new Problems()): YamlNode[] {
  if (text.length > TEXT_LENGTH_MAX) {
    throw new ComposeFileError(`${file} is larger than ${TEXT_LENGTH_MAX / 2 ** 20} MiB`);
  }
  if (isNestedTooDeeply(text)) throw new ComposeFileError(`${file} is nested too deeply`);
  // Markers can be valid YAML, and otherwise give errors that hide the cause.
  const conflict = conflictLine(text);
  if (conflict !== undefined)
    throw new ComposeFileError(located({ file, line: conflict }, UNRESOLVED_CONFLICT));
  const lineCounter = new LineCounter();
  const reader = new TreeReader(file, lineCounter, problems);
  const documents = parseAllDocuments(text, {
    lineCounter,
    logLevel: "silent",
    prettyErrors: false,
    uniqueKeys: false,
  });
  // A plain object means that the text has no document at all.
  const roots: YamlNode[] = [];
  for (const document of Array.isArray(documents) ? documents : []) {
    const [error] = document.errors;
    if (error !== undefined) {
      const at = reader.positionOf(error.pos[0]);
      const line = text.split("\n")[at.line - 1] ?? "";
      const cause = missingQuotes(line) ?? `${error.message}${noBreakSpaceHint(line)}`;
      throw new ComposeFileError(located(at, cause));
    }
    const root = document.contents;
    const isEmpty = root === null || (isScalar(root) && root.value === null);
    if (!isEmpty) roots.push(reader.read(root));
  }
  return roots;
}

interface Expanded {
  readonly node: YamlNode;
  readonly values: number;
  readonly characters: number;
}

class TreeReader {
  readonly #file: string;
  readonly #lines: LineCounter;
  readonly #problems: Problems;
  readonly #anchors = new Map<string, Expanded>();
  #values = 0;
  #characters = 0;
  #depth = 0;

  constructor(file: string, lines: LineCounter, problems: Problems) {
    this.#problems = problems;
    this.#file = file;
    this.#lines = lines;
  }

  positionOf(offset: number): Position {
    return { file: this.#file, line: Math.max(1, this.#lines.linePos(offset).line) };
  }

  /** @param key the position of the key, which is clearer than that of a value below it */
  read(node: Node, key?: Position): YamlNode {
    const at = key ?? this.positionOf(node.range?.[0] ?? 0);
    const valuesBefore = this.#values;
    const charactersBefore = this.#characters;
    const anchorsBefore = this.#anchors.size;
    this.#count({ values: 1, characters: isScalar(node) ? String(node.value).length : 0 }, at);
    if (isAlias(node)) return this.#expanded(node.source, at);
    this.#depth += 1;
    if (this.#depth > DEPTH_MAX) {
      throw new ComposeFileError(located(at, `more than ${DEPTH_MAX} levels of nesting`));
    }
    const value = this.#convert(node, at);
    this.#depth -= 1;
    const anchor = "anchor" in node ? node.anchor : undefined;
    if (anchor !== undefined) {
      this.#anchors.set(anchor, {
        node: value,
        values: this.#values - valuesBefore,
        characters: this.#characters - charactersBefore,
      });
    }
    return this.#anchors.size > anchorsBefore
      ? { ...value, at: { ...at, hasAnchor: true } }
      : value;
  }

  #convert(node: Node, at: Position): YamlNode {
    const tag = "tag" in node ? MERGE_TAGS[node.tag] : undefined;
    if (isMap(node)) return this.#mapping(node, { at, tag });
    if (isSeq(node))
      return list(
        (node.items as Node[]).map((item) => this.read(item)),
        { at, tag },
      );
    const difference = isRewritten(node as Scalar)
      ? "rewrites it as a number or a time: put it in quotes"
      : undefined;
    return scalar(plainValue(node as Scalar), { at, tag, difference });
  }

  #expanded(anchor: string, at: Position): YamlNode {
    const found = this.#anchors.get(anchor);
    if (found === undefined) {
      const cause = missingQuotes(`*${anchor}`) ?? `*${anchor} has no anchor &${anchor} before it`;
      throw new ComposeFileError(located(at, cause));
    }
    this.#count(found, at);
    return { ...found.node, at };
  }

  #mapping(
    node: YAMLMap,
    where: { readonly at: Position; readonly tag: MergeTag | undefined },
  ): MapNode {
    const own = new Map<string, YamlNode>();
    const merged = new Map<string, YamlNode>();
    for (const { key, value } of node.items as Pair<Node, Node | null>[]) {
      const at = this.positionOf(key.range?.[0] ?? 0);
      if (!isScalar(key)) throw new ComposeFileError(located(at, "a key must be text"));
      const name = key.source ?? String(key.value);
      this.#count({ values: 0, characters: name.length }, at);
      const read = value === null ? scalar(null, { at }) : this.read(value, at);
      if (name === "<<" && key.type === "PLAIN") {
        for (const [inherited, entry] of mergedEntries(read)) {
          if (!merged.has(inherited)) merged.set(inherited, entry);
        }
        continue;
      }
      const before = own.get(name);
      if (before !== undefined) {
        throw new ComposeFileError(located(at, `${name} is already set on line ${before.at.line}`));
      }
      own.set(name, read);
    }
    for (const [name, inherited] of merged) {
      const value = own.get(name);
      if (value === undefined || (value.tag !== "reset" && !hasTags(inherited))) continue;
      const effect = value.tag === "reset" ? "keeps that value despite !reset" : "applies its tags";
      this.#problems.warn(value.at, `${name} is also set by <<: unlike Skep, Compose ${effect}`);
    }
    return map([...merged, ...own], where);
  }

  #count({ values, characters }: Omit<Expanded, "node">, at: Position): void {
    this.#characters += characters;
    if (this.#characters > CHARACTERS_MAX) {
      const limit = `${CHARACTERS_MAX / 2 ** 20} MiB`;
      throw new ComposeFileError(
        located(at, `more than ${limit} of text, including the aliases (*name)`),
      );
    }
    this.#values += values;
    if (this.#values > VALUES_MAX) {
      throw new ComposeFileError(
        located(at, `more than ${VALUES_MAX} values, including the aliases (*name)`),
      );
    }
  }
}

/** Reads the value of `<<: *first` or `<<: [*first, *second]`. Earlier entries take precedence. */
function mergedEntries(node: YamlNode): (readonly [string, YamlNode])[] {
  if (node.kind === "map") return [...node.entries];
  if (node.kind === "list") return node.items.flatMap(mergedEntries);
  throw new ComposeFileError(located(node.at, "<< needs a mapping, such as <<: *defaults"));
}

function plainValue({ value, source = "", type }: Scalar): Plain {
  if (typeof value === "number") {
    if (type === "PLAIN" && OCTAL.test(source)) return Number.parseInt(source, 8);
    // Long ids would lose digits.
    return Number.isInteger(value) && !Number.isSafeInteger(value) ? source : value;
  }
  if (typeof value === "boolean" || value === null) return value;
  return typeof value === "string" ? value : source;
}

/**
 * Returns whether Compose turns the value into different text. For example, Compose writes very
 * small and very large fractions with an exponent.
 */
function isRewritten({ value, source = "", type, tag }: Scalar): boolean {
  if (type !== "PLAIN" || tag !== undefined) return false;
  if (typeof value !== "number") return OLD_NUMBER.test(source) || OLD_DATE.test(source);
  const isFraction = /^[+-]?\d*[.e]/i.test(source) && value !== 0;
  return isFraction && (Math.abs(value) < 1e-4 || Math.abs(value) >= 1e6);
}
