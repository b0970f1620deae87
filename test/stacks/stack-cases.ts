/** Stack files, with the objects that a Docker Swarm made of them. README.md describes a case. */
import { readdirSync, readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { describe } from "vitest";

import { BadValueError } from "../../cli/errors.js";
import { loadProject, type Project } from "../../cli/stacks/project.js";
import { decodeText } from "../../shared/text-file.js";
import { describeWithShared } from "../setup/requirements.js";

export interface Deployment {
  readonly files: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly prune?: boolean;
}

/** The content of `case.json`. */
interface CaseDescription extends Deployment {
  /** External objects, which must exist before the deployment. */
  readonly before?: Partial<Record<"networks" | "secrets" | "configs", readonly string[]>>;
  /** What is different in the second deployment. */
  readonly change?: Partial<Deployment>;
  /** The file is read and not deployed. */
  readonly only?: "config";
  /** The headers of the lists are compared too. */
  readonly columns?: boolean;
}

const OWN_FOLDER = fileURLToPath(new URL("fixtures", import.meta.url));

/** The environment of every case, apart from its own variables. */
export const CASE_ENVIRONMENT = { HOME: "/home/user", PATH: "/bin" };

/** Refused by format v3 and correct in today's specification, or read differently. */
export const NEWER_FORMAT: readonly string[] = [
  "33-sock-shop-v2",
  "38-boolean-environment",
  "44-ignored-keys",
  "47-mem-limit",
  "50-replicas-as-text",
  "54-variables",
  "58-version-2",
];

/** Has `restart: "no"`, which `docker stack` ignores. */
export const RUNS_ONCE = "45-ignored-keys-fixed";

export class StackCase {
  readonly name: string;
  /** `shop` of `07-shop` is the stack `case07`. */
  readonly stack: string;
  readonly folder: string;
  readonly description: CaseDescription;

  constructor(parent: string, name: string) {
    this.name = name;
    this.stack = `case${name.slice(0, 2)}`;
    this.folder = realpathSync(join(parent, name));
    const written = JSON.parse(this.text("case.json")) as Partial<CaseDescription>;
    this.description = { files: ["compose.yml"], ...written };
  }

  /** With the case's folder in place of `{dir}`. */
  text(file: string): string {
    return readFileSync(join(this.folder, file), "utf8").replaceAll("{dir}", this.folder);
  }

  load(): Project {
    const { files, env } = this.description;
    const source = {
      files: files.map((file) => join(this.folder, file)),
      stackName: this.stack,
      env: { ...CASE_ENVIRONMENT, ...env },
      dialect: "stack" as const,
      interpolation: "replace-variables" as const,
      readText: (path: string) => decodeText(readFile(path), path),
    };
    return loadProject(source, []);
  }
}

/** Declares the tests of `body` for the cases of this repository, and for those of other projects. */
export function describeStackCases(name: string, body: (cases: StackCase[]) => void): void {
  const own = ownStackCases();
  describe(`${name} (own cases)`, () => {
    body(own);
  });
  describeWithShared(`${name} (files of other projects)`, "stacks/files", (folder) => {
    body(casesIn(folder).filter((one) => !own.some((other) => other.name === one.name)));
  });
}

export function ownStackCases(): StackCase[] {
  return casesIn(OWN_FOLDER);
}

function casesIn(parent: string): StackCase[] {
  return readdirSync(parent).map((name) => new StackCase(parent, name));
}

export function readFile(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new BadValueError((cause as Error).message, { cause });
  }
}
