/**
 * Remembers on the user's machine the deployment commands that have not succeeded, because the cluster may know
 * nothing of them. A `skep rollback` that follows one reads it, and then takes back no release that works.
 * Each command has its own file, which is written first, so that it also outlasts SIGKILL.
 */
import { randomUUID } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { readReplaceableJson, replaceFile } from "../../../shared/durable-file.js";
import { ROLLBACK_GUARD_MS } from "../../../shared/model/release.js";
import { type CommandContext, printLine } from "../../context.js";

export type Machine = Pick<CommandContext, "accountHome" | "clock" | "env" | "stderr">;

export interface AttemptFacts {
  /** The stacks that a following rollback may mean. If none is known, it may mean any. */
  readonly stacks: readonly string[];
  /** The cluster that the command has meant. If it is unknown, the attempt counts for every cluster. */
  readonly clusterId?: string | undefined;
  /** The stacks that a later command has deployed. This attempt no longer counts for them. */
  readonly replacedFor?: readonly Target[];
  /** The number that the deployment's release has or would have had. It is absent without a lease. */
  readonly release?: number;
  readonly pid: number;
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
}

/** A stack in a cluster. */
interface Target {
  readonly stack: string;
  readonly clusterId: string | undefined;
}

interface StoredAttempt {
  readonly path: string;
  readonly facts: AttemptFacts;
}

export class Attempt {
  readonly #machine: Machine;
  readonly #name = `${randomUUID()}.json`;
  #facts: AttemptFacts;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#facts = { stacks: [], pid: process.pid, startedAtMs: machine.clock.wallMs() };
  }

  get hasLease(): boolean {
    return this.#facts.release !== undefined;
  }

  /** A deployment does not depend on the file, so only `fail` reports that it cannot be written. */
  async update(
    facts: Partial<Pick<AttemptFacts, "clusterId" | "release" | "stacks">>,
  ): Promise<void> {
    this.#facts = { ...this.#facts, ...facts };
    await this.#store();
  }

  async fail(): Promise<void> {
    const { clock, stderr } = this.#machine;
    await this.#replaceEarlier();
    this.#facts = { ...this.#facts, endedAtMs: clock.wallMs() };
    const error = await this.#store();
    if (error !== undefined && !this.hasLease)
      printLine(
        stderr,
        `WARNING: a \`skep rollback\` would take back the present release, because this failure cannot be stored: ${error.message}`,
      );
  }

  async succeed(): Promise<void> {
    await this.#replaceEarlier();
  }

  async #store(): Promise<Error | undefined> {
    const folder = folderOf(this.#machine);
    return typeof folder === "string" ? await store(join(folder, this.#name), this.#facts) : folder;
  }

  /** Removes this attempt's file and the expired ones. An attempt that has ended meanwhile belongs to another pipeline. */
  async #replaceEarlier(): Promise<void> {
    const { clusterId, stacks, startedAtMs } = this.#facts;
    const targets = this.hasLease ? stacks.map((stack) => ({ stack, clusterId })) : [];
    for (const { facts, path } of await readAttempts(this.#machine)) {
      if (path.endsWith(this.#name) || hasExpired(facts, startedAtMs)) {
        await rm(path, { force: true }).catch(() => undefined);
        continue;
      }
      const isEarlier = !isRunning(facts) && (facts.endedAtMs ?? facts.startedAtMs) <= startedAtMs;
      if (!isEarlier || !targets.some((target) => concerns(facts, target))) continue;
      // The earlier attempt may have meant another stack or cluster, so it stays until it expires.
      const { endedAtMs = startedAtMs, replacedFor = [] } = facts;
      await store(path, { ...facts, endedAtMs, replacedFor: [...replacedFor, ...targets] });
    }
  }
}

/**
 * Lists the attempts that have just failed. The end of a killed command is unknown, so it counts from now on.
 * @param nowMs the start of the rollback. An attempt must not expire while that command waits for a manager.
 */
export async function failedAttempts(
  machine: Machine,
  target: Target,
  nowMs: number,
): Promise<AttemptFacts[]> {
  const failed: AttemptFacts[] = [];
  for (const { facts, path } of await readAttempts(machine)) {
    if (!concerns(facts, target) || isRunning(facts) || hasExpired(facts, nowMs)) continue;
    if (facts.endedAtMs === undefined) await store(path, { ...facts, endedAtMs: nowMs });
    failed.push(facts);
  }
  return failed;
}

function concerns(facts: AttemptFacts, { clusterId, stack }: Target): boolean {
  const { replacedFor = [], stacks } = facts;
  if (stacks.length > 0 && !stacks.includes(stack)) return false;
  const areBothKnown = facts.clusterId !== undefined && clusterId !== undefined;
  if (areBothKnown && facts.clusterId !== clusterId) return false;
  return !replacedFor.some((other) => other.stack === stack && other.clusterId === clusterId);
}

function hasExpired({ endedAtMs }: AttemptFacts, nowMs: number): boolean {
  return endedAtMs !== undefined && nowMs - endedAtMs >= ROLLBACK_GUARD_MS;
}

function isRunning({ endedAtMs, pid }: AttemptFacts): boolean {
  // Commands that run in containers of their own often have the same pid.
  if (endedAtMs !== undefined || pid === process.pid) return false;
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

function store(path: string, facts: AttemptFacts): Promise<Error | undefined> {
  return replaceFile(path, JSON.stringify(facts), "soon").then(
    () => undefined,
    (error: unknown) => error as Error,
  );
}

/** A folder or a file that cannot be read counts as absent, so that it never prevents a rollback. */
async function readAttempts(machine: Machine): Promise<StoredAttempt[]> {
  const folder = folderOf(machine);
  if (typeof folder !== "string") return [];
  const attempts: StoredAttempt[] = [];
  for (const name of await readdir(folder).catch(() => [])) {
    if (!name.endsWith(".json")) continue;
    const path = join(folder, name);
    const facts = await readReplaceableJson<AttemptFacts>(path, undefined).catch(() => undefined);
    if (facts !== undefined && Array.isArray(facts.stacks)) attempts.push({ path, facts });
  }
  return attempts;
}

/** A job of systemd has no `HOME`. @returns undefined for a program that runs without an account, as in tests */
function folderOf({ accountHome, env }: Machine): string | Error | undefined {
  const { HOME: variable, XDG_STATE_HOME: state } = env;
  if (state) return join(state, "skep", "deployments");
  try {
    const home = variable || accountHome?.();
    return home === undefined ? undefined : join(home || "/", ".local/state/skep/deployments");
  } catch {
    return new Error("the user has no home directory: set HOME or XDG_STATE_HOME");
  }
}
