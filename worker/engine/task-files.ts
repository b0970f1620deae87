/**
 * The secrets and configs that a task reads as files, with their templates expanded as in SwarmKit.
 * No message contains a secret: messages are stored, logged and shown.
 */
import type { ContainerSpec, FileTarget } from "../../shared/docker-api/container-spec.js";
import type { Platform } from "../../shared/docker-api/platform.js";
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskDependencies } from "../../shared/model/assignment.js";
import type { Config, Secret } from "../../shared/model/secret.js";
import { TemplateBudget } from "../../shared/template/core/budget.js";
import type { TemplateFunction } from "../../shared/template/core/functions.js";
import {
  expandTemplate,
  type PlaceholderValues,
  placeholderValues,
  WITHHELD_REASON,
  withoutFinalLineBreaks,
} from "../../shared/template/core/placeholders.js";
import { TemplateError } from "../../shared/template/core/syntax.js";
import type { EngineIdentity, TaskRun } from "./engine.js";

export interface TaskFile {
  readonly kind: FileKind;
  /** The name for messages, such as `secret "password"`. */
  readonly label: string;
  /** The spec's target, which is absolute or relative to a folder that depends on kind and engine. */
  readonly target: string;
  readonly uid: number;
  readonly gid: number;
  /** Permission bits. */
  readonly mode: number;
  readonly data: Uint8Array;
}

type FileKind = "secret" | "config";

/** A file of the task's spec with its data as stored, in which a template is not expanded. */
interface StoredFile {
  readonly kind: FileKind;
  readonly label: string;
  readonly target: FileTarget;
  readonly object: Secret | Config;
}

const PERMISSION_BITS = 0o777;
const REASON_MAX_CHARACTERS = 300;

/** @throws TaskRefusedError naming the secret or config */
export function taskFiles(
  { template, dependencies }: TaskRun,
  values: PlaceholderValues,
): readonly TaskFile[] {
  const container = template.template.ContainerSpec ?? {};
  const stored = storedFiles(container, dependencies);
  return stored.map((file) => {
    const { kind, label, target } = file;
    return {
      kind,
      label,
      target: target.Name ?? "",
      uid: idOf(target.UID, "uid", label),
      gid: idOf(target.GID, "gid", label),
      mode: (target.Mode ?? 0) & PERMISSION_BITS,
      data: contentsOf(file, stored, container.Env ?? [], values),
    };
  });
}

/** The values of the task's placeholders. A variable reads a secret as the task finds it in its file. */
export function taskValues(
  run: TaskRun,
  identity: EngineIdentity,
  platform: Platform,
): PlaceholderValues {
  const values = placeholderValues(run, identity, platform);
  const container = run.template.template.ContainerSpec ?? {};
  const readSecret = (target: unknown): string => {
    const stored = storedFiles(container, run.dependencies);
    const file = findFile("secret", target, stored);
    const text = decoded(file.label, contentsOf(file, stored, container.Env ?? [], values));
    // The engine would refuse the variable, and quote its value.
    if (text.includes("\0")) throw new TemplateError(`${file.label} contains a NUL byte`);
    return text;
  };
  return { ...values, readSecret };
}

/** A config without a file is read by the engine itself, from the spec's privileges. */
function storedFiles(
  { Secrets = [], Configs = [] }: ContainerSpec,
  { secrets, configs }: TaskDependencies = { secrets: [], configs: [] },
): readonly StoredFile[] {
  const references = [
    ...Secrets.map(({ File, SecretID: id, SecretName: name }) => {
      return {
        kind: "secret",
        File,
        name,
        object: secrets.find((secret) => secret.id === id),
      } as const;
    }),
    ...Configs.map(({ File, ConfigID: id, ConfigName: name }) => {
      return {
        kind: "config",
        File,
        name,
        object: configs.find((config) => config.id === id),
      } as const;
    }),
  ];
  const files: StoredFile[] = [];
  for (const { kind, File: target, name = "", object } of references) {
    if (target === undefined) continue;
    const label = `${kind} ${JSON.stringify(name)}`;
    if (object === undefined) {
      throw new TaskRefusedError(`${label} has not been received from the managers`);
    }
    files.push({ kind, label, target, object });
  }
  return files;
}

/** As in Docker, names of users and groups are refused: only the image could resolve them. */
function idOf(text: string | undefined, field: "uid" | "gid", label: string): number {
  if (text === undefined || text === "") return 0;
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw new TaskRefusedError(`${label}: ${field} ${JSON.stringify(text)} is not a number`);
}

function contentsOf(
  file: StoredFile,
  all: readonly StoredFile[],
  env: readonly string[],
  values: PlaceholderValues,
): Uint8Array {
  const { label, object } = file;
  const { Name: driver = "" } = object.spec.Templating ?? {};
  if (driver === "") return Buffer.from(object.data, "base64");
  if (driver !== "golang") {
    throw new TaskRefusedError(`${label}: unknown template driver ${JSON.stringify(driver)}`);
  }
  const budget = new TemplateBudget();
  let isSensitive = file.kind === "secret";
  const secret = ([target]: readonly unknown[]): string => {
    const text = textOf(findFile("secret", target, all));
    isSensitive = true;
    return text;
  };
  const functions: Record<string, TemplateFunction> = {
    // As in Docker, the first entry counts, with its placeholders expanded.
    env: ([name]) => {
      const start = `${String(name)}=`;
      const value = env.find((entry) => entry.startsWith(start))?.slice(start.length) ?? "";
      if (!value.includes("{{")) return value;
      const inVariable: TemplateFunction = (args) => withoutFinalLineBreaks(secret(args));
      return expandTemplate(value, values, { secret: inVariable }, budget);
    },
    secret,
    config: ([target]) => textOf(findFile("config", target, all)),
  };
  try {
    return Buffer.from(expandTemplate(textOf(file), values, functions, budget));
  } catch (cause) {
    const reason = isSensitive ? WITHHELD_REASON : reasonOf(cause);
    throw new TaskRefusedError(`failed to expand the template of ${label}: ${reason}`);
  }
}

/** The message is stored in the cluster's state, and may quote a whole template. */
function reasonOf(cause: unknown): string {
  if (cause instanceof TemplateError) return cause.reason.slice(0, REASON_MAX_CHARACTERS);
  // The parser's stack: too many nested expressions.
  if (cause instanceof RangeError) return cause.message;
  throw cause;
}

function findFile(kind: FileKind, target: unknown, all: readonly StoredFile[]): StoredFile {
  const found = all.find((file) => file.kind === kind && file.target.Name === target);
  if (found !== undefined) return found;
  throw new TemplateError(`${kind} target ${String(target)} not found`);
}

/** A template reads another file as it is stored, so that nothing is recursive. */
function textOf({ label, object }: StoredFile): string {
  return decoded(label, Buffer.from(object.data, "base64"));
}

/** @throws TemplateError for data that is not text, which an expansion would damage */
function decoded(label: string, data: Uint8Array): string {
  try {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    return decoder.decode(data);
  } catch {
    throw new TemplateError(`${label} is not text in UTF-8`);
  }
}
