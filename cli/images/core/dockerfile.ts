/** Finds the images and files that a Dockerfile uses. Its errors are left to the builder, which explains them. */

/** A part of the Dockerfile's text, from `start` to before `end`. */
interface Word {
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** The name of an image in a Dockerfile. Its `text` has quotes removed and variables replaced. */
export interface ImageUse extends Word {
  /** The value of `FROM --platform`, or an empty string. */
  readonly platform: string;
}

export interface BuildInputs {
  /** The images and named contexts of `FROM`, `COPY --from` and `RUN --mount`. */
  readonly images: ImageUse[];
  /** The patterns of what `COPY` and `ADD` take from the context. */
  readonly sources: string[];
}

export interface DockerfileSettings {
  readonly args: Readonly<Record<string, string>>;
  readonly target: string | undefined;
  /** Named contexts take precedence over stages. */
  readonly contexts: readonly string[];
}

interface Stage extends BuildInputs {
  readonly name: string | undefined;
}

/**
 * Only the stages that the target needs count, because services may build different stages of the
 * same file.
 */
export function inputsOf(dockerfile: string, settings: DockerfileSettings): BuildInputs {
  const { args, contexts, target } = settings;
  const stages = stagesOf(dockerfile, args);
  const find = (among: readonly Stage[], text: string): Stage | undefined =>
    among.find(({ name }, index) => name === text.toLowerCase() || String(index) === text);
  const last = target ? find(stages, target) : stages.at(-1);
  const needed = new Set(last === undefined ? [] : [last]);
  const images: ImageUse[] = [];
  for (const stage of needed)
    for (const use of stage.images) {
      // `FROM base AS base` names an image.
      const visible = use === stage.images[0] ? stages.slice(0, stages.indexOf(stage)) : stages;
      const other = contexts.includes(use.text) ? undefined : find(visible, use.text);
      if (other === undefined) images.push(use);
      else needed.add(other);
    }
  return { images, sources: [...needed].flatMap(({ sources }) => sources) };
}

export function withImages(dockerfile: string, images: ReadonlyMap<ImageUse, string>): string {
  let text = dockerfile;
  for (const [{ end, start }, image] of [...images].sort(([a], [b]) => b.start - a.start))
    text = text.slice(0, start) + image + text.slice(end);
  return text;
}

function stagesOf(dockerfile: string, args: DockerfileSettings["args"]): Stage[] {
  const stages: Stage[] = [];
  const globals = new Map(Object.entries(args));
  let variables = globals;
  for (const [first, ...words] of instructionsOf(dockerfile)) {
    const keyword = first?.text.toUpperCase();
    const stage = stages.at(-1);
    const flagCount = words.findIndex(({ text }) => !text.startsWith("--"));
    const flags = words.slice(0, flagCount);
    const operands = words.slice(flagCount);
    if (keyword === "ARG")
      for (const { text } of operands) {
        const [name = "", value] = text.split(/=(.*)/);
        if (value !== undefined && !Object.hasOwn(args, name))
          variables.set(name, expand(value, variables));
      }
    if (keyword === "FROM" && operands[0] !== undefined) {
      variables = new Map(globals);
      const platform = expand(flags[0]?.text.replace("--platform=", "") ?? "", globals);
      const base = { ...operands[0], text: expand(operands[0].text, globals), platform };
      stages.push({ name: operands[2]?.text.toLowerCase(), images: [base], sources: [] });
    }
    const origins = flags.flatMap(originOf);
    for (const origin of origins)
      stage?.images.push({ ...origin, text: expand(origin.text, variables), platform: "" });
    if ((keyword === "COPY" || keyword === "ADD") && origins.length === 0)
      for (const path of pathsOf(operands).slice(0, -1))
        stage?.sources.push(expand(path, variables));
  }
  return stages;
}

function originOf({ start, text }: Word): Word[] {
  const [, before = "", origin] = /^(--(?:mount=(?:.*,)?)?"?from=["']?)([^,"']+)/.exec(text) ?? [];
  const at = start + before.length;
  return origin === undefined ? [] : [{ text: origin, start: at, end: at + origin.length }];
}

/** The operands may be a list in JSON. */
function pathsOf(operands: readonly Word[]): string[] {
  const texts = operands.map(({ text }) => text);
  const line = texts.join(" ");
  return /^\[ ?"/.test(line) ? (line.match(/"[^"]*"/g) ?? []) : texts;
}

/** Leaves out comments and the bodies of here-documents. */
function* instructionsOf(dockerfile: string): Iterable<Word[]> {
  const escape = /^(?:#.*\n)*?# *escape *= *`/i.test(dockerfile) ? "`" : "\\";
  let words: Word[] = [];
  let delimiters: string[] = [];
  for (const { 0: line, index: lineStart } of dockerfile.matchAll(/[^\n]+/g)) {
    if (delimiters.length > 0) {
      if (line.trim() === delimiters[0]) delimiters.shift();
      continue;
    }
    if (/^\s*(?:#|$)/.test(line)) continue;
    const continues = line.trimEnd().endsWith(escape);
    const content = continues ? line.trimEnd().slice(0, -1) : line;
    for (const { 0: text, index } of content.matchAll(/(?:"[^"]*"|'[^']*'|\S)+/g))
      words.push({ text, start: lineStart + index, end: lineStart + index + text.length });
    if (continues) continue;
    delimiters = words
      .map(({ text }) => /^\d*<<-?["']?([\w.-]+)["']?$/.exec(text)?.[1])
      .filter((found) => found !== undefined);
    yield words;
    words = [];
  }
  yield words;
}

/** Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and `${NAME:+other}`. */
function expand(word: string, variables: ReadonlyMap<string, string>): string {
  return word
    .replaceAll(/\$\w+|\$\{\w+\}/g, (name) => variables.get(name.replaceAll(/\W/g, "")) ?? "")
    .replaceAll(/\$\{(\w+):?([-+])([^{}]*)\}/g, (_, name: string, sign: string, other: string) => {
      const value = variables.get(name) ?? "";
      return sign === "-" ? value || other : value && other;
    })
    .replaceAll(/["']/g, "");
}
