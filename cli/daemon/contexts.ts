/**
 * Contexts: the clusters that `skep cluster up` has set up, each with the SSH addresses of its hosts.
 * They are in one file of the user, which contains no secrets.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { replaceFile } from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { UsageError } from "../errors.js";
import { anyManager } from "./any-manager.js";
import {
  DEFAULT_ADDRESS,
  type Endpoint,
  type Environment,
  givenAddress,
  parseAddress,
} from "./endpoint.js";

/** As in Docker, this name stands for the daemon of this machine. */
export const DEFAULT_CONTEXT = "default";
const FORMAT = 1;

export interface Context {
  readonly name: string;
  readonly clusterId: string;
  /** The managers come first. */
  readonly hosts: readonly KnownHost[];
}

export interface KnownHost {
  readonly name: string;
  readonly nodeId: string;
  /** The host's address, as `ssh://[USER@]HOST[:PORT]`. */
  readonly address: string;
}

export interface Contexts {
  readonly current: string;
  readonly contexts: readonly Context[];
}

export interface DaemonChoice {
  readonly host?: string | undefined;
  readonly context?: string | undefined;
}

/**
 * The first of these that is set chooses the daemon: `--host`, `--context`, `SKEP_HOST`,
 * `DOCKER_HOST`, `SKEP_CONTEXT`, the current context. An error in the context is thrown only at the
 * first connection, so commands that need no daemon still work.
 */
export function chooseEndpoint(choice: DaemonChoice, env: Environment): Endpoint {
  const address = overridingAddress(choice, env);
  if (address !== undefined) return parseAddress(address, env);
  try {
    const context = chosenContext(choice, env);
    if (context === undefined) return parseAddress(DEFAULT_ADDRESS);
    return { address: `context ${context.name}`, target: anyManager(context, env) };
  } catch (error) {
    const open = (): never => {
      throw error;
    };
    return { address: "context", target: { kind: "stream", open } };
  }
}

/** The address of a flag or a variable that counts in place of any context. */
export function overridingAddress(choice: DaemonChoice, env: Environment): string | undefined {
  return givenAddress(choice.host, choice.context ? {} : env);
}

/** @returns undefined for the default context @throws UsageError, FailedPreconditionError */
export function chosenContext(choice: DaemonChoice, env: Environment): Context | undefined {
  return contextNamed(readContexts(env), chosenName(choice, env));
}

export function chosenName(choice: DaemonChoice, env: Environment): string {
  return choice.context || env["SKEP_CONTEXT"] || readContexts(env).current;
}

/** @returns undefined for the default context @throws UsageError */
export function contextNamed({ contexts }: Contexts, name: string): Context | undefined {
  const found = contexts.find((context) => context.name === name);
  if (found !== undefined || name === DEFAULT_CONTEXT) return found;
  throw new UsageError(`context "${name}" not found (see 'skep context ls')`);
}

/** @throws FailedPreconditionError if the file cannot be read */
export function readContexts(env: Environment): Contexts {
  const none = { current: DEFAULT_CONTEXT, contexts: [] };
  const path = fileOf(env);
  if (path === undefined) return none;
  try {
    const stored = JSON.parse(readFileSync(path, "utf8")) as
      | (Contexts & { format?: unknown })
      | null;
    if (stored?.format !== FORMAT) throw new Error("its format is not that of this release");
    if (!isValid(stored)) throw new Error("a context lacks its name or its hosts");
    return { current: stored.current, contexts: stored.contexts };
  } catch (cause) {
    const { code = "", message } = cause as NodeJS.ErrnoException;
    // With `sudo -E` and `su`, the home folder may be that of another user.
    if (["ENOENT", "ENOTDIR", "EACCES"].includes(code)) return none;
    throw new FailedPreconditionError(
      `cannot read the contexts in ${path}: ${message}. Correct the file, or remove it and run \`skep cluster up HOST...\` again`,
      { cause },
    );
  }
}

/** Stores `context` under this name, or removes the stored context if `context` is undefined. */
export async function storeContext(
  env: Environment,
  name: string,
  context: Context | undefined,
): Promise<void> {
  const { current, contexts } = readContexts(env);
  const others = contexts.filter((other) => other.name !== name);
  await writeContexts(env, {
    current: context === undefined && current === name ? DEFAULT_CONTEXT : current,
    contexts: context === undefined ? others : [...others, context],
  });
}

export async function useContext(env: Environment, name: string): Promise<void> {
  const stored = readContexts(env);
  contextNamed(stored, name);
  await writeContexts(env, { ...stored, current: name });
}

/** Lets a command fail before it changes a cluster that it could not record. */
export async function requireWritableContexts(env: Environment): Promise<void> {
  await writeContexts(env, readContexts(env));
}

async function writeContexts(env: Environment, contexts: Contexts): Promise<void> {
  try {
    const path = fileOf(env);
    if (path === undefined) throw new Error("neither HOME nor XDG_CONFIG_HOME is set");
    const text = JSON.stringify({ format: FORMAT, ...contexts }, undefined, 2);
    await replaceFile(path, `${text}\n`, "durable");
  } catch (cause) {
    const message = `cannot store the contexts: ${(cause as Error).message}`;
    throw new FailedPreconditionError(message, { cause });
  }
}

function fileOf({ HOME: home, XDG_CONFIG_HOME: config }: Environment): string | undefined {
  const folder = config || (home && join(home, ".config"));
  return folder ? join(folder, "skep", "contexts.json") : undefined;
}

/** The file may have been edited by hand. */
function isValid({ contexts, current }: Contexts): boolean {
  const isList = (value: unknown): boolean => Array.isArray(value) && !value.includes(null);
  if (!isList(contexts) || !contexts.every(({ hosts }) => isList(hosts))) return false;
  const texts = contexts.flatMap(({ clusterId, hosts, name }) => [
    name,
    clusterId,
    ...hosts.flatMap((host) => [host.name, host.nodeId, host.address]),
  ]);
  return [current, ...texts].every((text) => typeof text === "string");
}
