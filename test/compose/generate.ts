/** Generates a Compose project from a seed. Compose accepts most of them. */
import { type Random, seededRandom } from "../../shared/ports/random.js";
import type { Sample } from "./sample.js";
import {
  type Choices,
  ENV_LINES,
  OBJECTS,
  SERVICE_KEYS,
  TEMPLATES,
  WARNED_KEYS,
} from "./values.js";

const FOLDERS = [".", "deploy", "base", "part"];
const MAIN_FILES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const NAMES = ["shop", "staging", "shop-${N:-1}", "${STAGE:-dev}", "My.Shop"];
const BASE = "{ file: base/common.yaml, service: app }";
const INCLUDES = [
  "[part/compose.yaml]",
  "[{ path: [part/compose.yaml, part/more.yaml] }]",
  "[{ path: part/compose.yaml, env_file: [a.env, b.env] }]",
  "[{ path: part/compose.yaml, project_directory: deploy }]",
  "[part/compose.yaml, part/more.yaml]",
];

export function generateProject(seed: number): Sample {
  return new ProjectGenerator(seededRandom(seed)).project();
}

class ProjectGenerator {
  readonly #random: Random;
  /** A project has few keys, so that its files often set the same ones. */
  readonly #keys: readonly string[];

  constructor(random: Random) {
    this.#random = random;
    const keys = Array.from({ length: 4 }, () => this.#pick(Object.keys(SERVICE_KEYS)));
    const common = this.#some(25, ["environment", "env_file", "profiles", "ports"]);
    this.#keys = [...new Set([...keys, ...common])];
  }

  project(): Sample {
    const main = this.#pick(MAIN_FILES);
    const paths = this.#chance(10)
      ? ["deploy/main.yaml", "deploy/last.yaml"]
      : [main, ...this.#some(70, ["prod.yaml", "deploy/last.yaml"])];
    const settings = this.#settings(paths);
    const inShell = settings.filter(() => this.#chance(40));
    const inFile = settings.filter((one) => !inShell.includes(one)).flatMap(Object.entries);
    const files = {
      ...Object.fromEntries(FOLDERS.flatMap((folder) => this.#otherFiles(folder))),
      ...this.#composeFiles(main),
      ".env": `${inFile.map((entry) => `${entry.join("=")}\n`).join("")}${this.#envFile()}`,
    };
    const shell = [
      ...inShell,
      ...this.#some(30, [{ A: "shell" }, { B: "" }, { D: "shell" }]),
      ...this.#some(7, [{ COMPOSE_ENV_FILES: "a.env,.env" }, { COMPOSE_DISABLE_ENV_FILE: "1" }]),
    ];
    const env = {
      EMPTY: "",
      ...Object.fromEntries(shell.flatMap(Object.entries<string | undefined>)),
    };
    // In a subfolder, Skep refuses the COMPOSE_FILE of `.env` that Compose passes over.
    const namesFiles = settings.some((one) => "COMPOSE_FILE" in one);
    if (!(namesFiles || "COMPOSE_ENV_FILES" in env) && this.#chance(10))
      return { files, env, cwd: "app" };
    // With a given name, this has a warning, and effects on any value.
    const usesName = Object.entries(files).some(
      ([path, text]) =>
        /^(\.\/\w|deploy\/)?\.env$/.test(path) && text.includes("{COMPOSE_PROJECT_NAME}"),
    );
    const flags = {
      ...(this.#chance(50) && { "compose-file": paths }),
      ...(this.#chance(20) && { profile: [this.#pick(["debug", "ci", "*"])] }),
      ...(this.#chance(15) && { "env-file": ["b.env", ...this.#some(50, [".env"])] }),
      ...(this.#chance(10) && { "project-directory": "." }),
      ...(this.#chance(10) && !usesName && { "project-name": "given" }),
    };
    return { files, env, flags };
  }

  #settings(paths: readonly string[]): Record<string, string>[] {
    const files = this.#chance(70)
      ? { COMPOSE_FILE: paths.join(":") }
      : { COMPOSE_FILE: paths.join(";"), COMPOSE_PATH_SEPARATOR: ";" };
    return [
      ...this.#some(70, [files]),
      ...this.#some<Record<string, string>>(25, [
        { COMPOSE_PROJECT_NAME: this.#pick(["chosen", ""]) },
        { COMPOSE_PROFILES: this.#pick(["debug", "other, test", "*", ""]) },
        { STAGE: "live" },
      ]),
    ];
  }

  #composeFiles(main: string): Record<string, string> {
    const include = this.#some(35, [`include: ${this.#pick(INCLUDES)}`]);
    const included = include.map(() => "cache");
    const overridden = Object.fromEntries(this.#some(40, included).map((name) => [name, []]));
    const services = { db: [], web: [BASE], worker: ["web", ...included], ...overridden };
    const second = this.#some(10, [`---\n${this.#document({ web: [] }, 30)}`]).join("");
    return {
      [main]: this.#document(services, 100, include) + second,
      "prod.yaml": this.#document({ web: [BASE], worker: ["{ service: web }"], ...overridden }, 50),
      "deploy/main.yaml": this.#document({ db: [], web: [] }, 100),
      "deploy/last.yaml": this.#document({ web: [] }, 30),
      "base/common.yaml": this.#document({ root: [], app: ["root"] }, 0),
      "part/compose.yaml": this.#document({ cache: [] }, 15),
      "part/more.yaml": this.#document({ cache: [], queue: ["cache"] }, 0),
    };
  }

  /** @param services with those that each may extend */
  #document(services: Choices, objectsPercent: number, more: readonly string[] = []): string {
    const defaults = this.#serviceKeys();
    const lines = [
      ...this.#some(20, ['version: "3.8"', `name: ${this.#pick(NAMES)}`]),
      ...more,
      "x-variables: &variables { E: shared, OWN: '%' }",
      // Compose also merges extensions, and refuses a list in place of a mapping.
      `x-defaults-${this.#random.below(1000)}: &defaults`,
      ...indented(["tty: true", ...defaults]),
      "services:",
      ...indented(
        Object.entries(services).flatMap(([name, bases]) => this.#service(name, bases, defaults)),
      ),
      ...this.#some(objectsPercent, Object.entries(OBJECTS)).flatMap(([section, objects]) => [
        `${section}:`,
        ...indented(Object.entries(objects).map(([name, all]) => `${name}: ${this.#pick(all)}`)),
      ]),
    ];
    return this.#text(lines);
  }

  #service(name: string, bases: readonly string[], defaults: readonly string[]): string[] {
    // It uses all objects, because Compose prints no others.
    if (name === "db") {
      const mounts =
        'volumes: ["data:/a", "logs:/b"], secrets: [key, token], configs: [site, page]';
      return [`db: { image: db, networks: [front, back], ${mounts} }`];
    }
    const own = this.#serviceKeys();
    // A tag on a key that `<<` sets too has a warning, and effects on other services.
    const isShadowed = this.#keys.some((key) => {
      const both = [...defaults, ...own].filter((line) => line.startsWith(`${key}:`));
      return both.length > 1 && both.join().includes("!");
    });
    // Compose ignores a tag on an entry that the extended service has in a list.
    const tagsEntry = [...defaults, ...own].some((line) =>
      /^(depends_on|networks): {.*!/.test(line),
    );
    const isExtending = bases.length > 0 && !tagsEntry && this.#chance(40);
    const lines = [
      ...this.#some(isShadowed ? 0 : 35, ["<<: *defaults"]),
      ...(isExtending ? [`extends: ${this.#pick(bases)}`] : []),
      `image: ${name}:${this.#random.below(10)}`,
      ...own,
    ];
    return [`${name}:`, ...indented(lines)];
  }

  #serviceKeys(): string[] {
    return this.#some(55, this.#keys).map((key) => {
      const value = this.#pick(
        (this.#chance(2) ? WARNED_KEYS[key] : undefined) ?? SERVICE_KEYS[key]!,
      );
      if (this.#chance(7)) return `${key}: !reset ${this.#pick(["null", "[]", ""])}`;
      // Compose does not look for tags within a value that has one.
      const isOverride = /^[[{][^!]*$/.test(value) && this.#chance(12);
      return `${key}: ${isOverride ? "!override " : ""}${value}`;
    });
  }

  #otherFiles(folder: string): [string, string][] {
    const names = ["a.env", "b.env", ...(folder === "." ? [] : this.#some(60, [".env"]))];
    return [
      ...names.map((name): [string, string] => [`${folder}/${name}`, this.#envFile()]),
      [`${folder}/raw.env`, '# comment\n C="$A" # text \nB\n'],
      [`${folder}/app/page`, "page"],
    ];
  }

  #envFile(): string {
    return this.#text(Array.from({ length: 5 }, () => this.#pick(ENV_LINES)));
  }

  #text(lines: readonly string[]): string {
    const end = this.#chance(10) ? "\r\n" : "\n";
    return `${lines.join(end)}${end}`.replaceAll("%", () => this.#pick(TEMPLATES));
  }

  #some<T>(percent: number, items: readonly T[]): T[] {
    return items.filter(() => this.#chance(percent));
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  #chance(percent: number): boolean {
    return this.#random.below(100) < percent;
  }
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}
