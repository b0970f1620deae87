/**
 * A laboratory: hosts made of namespaces on one machine, each with a Docker engine and a skepd,
 * joined by a network in which links can be cut. For tests, benchmarks and `npm run lab`:
 *
 *     await using lab = await Laboratory.up({ dir, hosts: 3, managers: 1 });
 *     await lab.cut("host3");
 *     await lab.exec("host1", ["skep", "node", "ls"]);
 *
 * All state is in the kernel and in the laboratory's folder, so any process can `open` it.
 */
import { setMaxListeners } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";

import type { Clock } from "../../shared/ports/clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { bootHost } from "./boot-host.js";
import { LabCgroups } from "./cgroups.js";
import { createLab } from "./create-lab.js";
import { type DaemonName, HostDaemons } from "./daemons.js";
import { discardUnsynced, requireDiscardableDisk, waitForUnmount } from "./data-disk.js";
import { type Argv, commandInHost, type HostContext } from "./host-command.js";
import { DEFAULT_SETTINGS, type HostSettings } from "./host-settings.js";
import { findInitProcess, hasInitProcesses, killHosts } from "./init-processes.js";
import { LabError } from "./lab-error.js";
import { checkLabSize, HOSTS_MAX, hostsOf, type LabHost, labName, SWITCH } from "./layout.js";
import { takeLock } from "./lock.js";
import { prepareMachine, requireRoot } from "./machine.js";
import { disconnectHost, type LinkState, linkStates, setLink } from "./network.js";
import { dismissWatcher, ownerId, watchOwner } from "./owner-watcher.js";
import { type Direction, listPartitions, setPartition } from "./partitions.js";
import type { WaitOptions } from "./poll-until.js";
import { type LabRecord, readRecord, writeFirstRecord } from "./record.js";
import { type ProgramResult, runForResult, SYSTEM_PATH } from "./run-program.js";
import { takeDown } from "./take-down.js";

/** Operations take a second or two; the rest is for busy machines. */
const TIMEOUT_MS = 120_000;
const NEVER = new AbortController().signal;
/** Each host has a few concurrent waits, all on the same signal. */
const MAX_LISTENERS = 8 * HOSTS_MAX;
setMaxListeners(MAX_LISTENERS, NEVER);

/** Settings of the hosts that are left out are those of `DEFAULT_SETTINGS`. */
export interface LabOptions extends Partial<HostSettings> {
  readonly dir: string;
  readonly hosts: number;
  /** Number of managers in a cluster of all hosts. 0, the default: no cluster is created. */
  readonly managers?: number;
  /**
   * `process`, the default: it is removed when this process ends, even by SIGKILL. `kept`: it stays
   * until `down`.
   */
  readonly lifetime?: "process" | "kept";
  /** Receives progress messages. */
  readonly log?: (line: string) => void;
  /** Aborts `up`, which then cleans up. */
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
}

export interface StartOptions {
  /** Additional command line arguments for this start only. */
  readonly flags?: readonly string[];
  /** The program of `skepd` for this start only. */
  readonly skepd?: string;
  readonly signal?: AbortSignal;
}

export class Laboratory implements AsyncDisposable {
  readonly dir: string;
  readonly hosts: readonly LabHost[];
  readonly #record: LabRecord;
  readonly #clock: Clock;
  readonly #cgroups: LabCgroups;

  /**
   * Creates a laboratory. Removes the remains of an earlier one in the same folder first.
   * @throws LabError after everything created so far has been removed.
   */
  static async up(options: LabOptions): Promise<Laboratory> {
    const { dir: folder, hosts, managers = 0, lifetime = "process", ...others } = options;
    const { log = () => undefined, signal = NEVER, clock = systemClock, ...settings } = others;
    setMaxListeners(MAX_LISTENERS, signal);
    const dir = canonicalPath(folder);
    checkLabSize(dir, { hosts, managers });
    await prepareMachine(log);
    await using _lock = await takeLock(labName(dir), `another "up" or "down" of ${dir}`);
    const cleanUp: WaitOptions = { clock, signal: NEVER, timeoutMs: TIMEOUT_MS };
    if (isRunning(dir)) {
      throw new LabError(
        `a laboratory is already running in ${dir}: use it, or take it down first`,
      );
    }
    if (readRecord(dir) !== undefined)
      log(`removing the remains of an earlier laboratory in ${dir}`);
    await takeDown(dir, cleanUp);
    signal.throwIfAborted();
    const owner = lifetime === "process" ? { owner: ownerId() } : {};
    const size = { hosts, managers, ...owner };
    const record = writeFirstRecord(dir, { ...size, ...DEFAULT_SETTINGS, ...settings });
    if (lifetime === "process") watchOwner(dir);
    try {
      await createLab(dir, record, { clock, signal, log });
    } catch (error) {
      log(`${signal.aborted ? "interrupted" : "failed"}: removing what was created`);
      await takeDown(dir, cleanUp);
      await dismissWatcher(dir);
      throw error;
    }
    return new Laboratory(dir, record, clock);
  }

  /**
   * Opens a running laboratory.
   * @throws LabError if there is none.
   */
  static open(dir: string, clock: Clock = systemClock): Laboratory {
    requireRoot();
    const folder = canonicalPath(dir);
    const record = readRecord(folder);
    if (record === undefined) throw new LabError(`there is no laboratory in ${folder}`);
    if (record.made === "half") {
      throw new LabError(
        `the laboratory in ${folder} is still starting, or failed to start: wait, or take it down`,
      );
    }
    if (!hasInitProcesses(folder)) {
      throw new LabError(
        `the hosts of the laboratory in ${folder} no longer exist (was the machine restarted?): run "down" or "up" to remove the remains`,
      );
    }
    return new Laboratory(folder, record, clock);
  }

  /**
   * Removes the laboratory in `dir`, including a partly created one.
   * @returns whether there was one.
   */
  static async clear(dir: string, clock: Clock = systemClock): Promise<"removed" | "not found"> {
    requireRoot();
    const folder = canonicalPath(dir);
    await using _lock = await takeLock(labName(folder), `another "up" or "down" of ${folder}`);
    const exists = readRecord(folder) !== undefined || hasInitProcesses(folder);
    await takeDown(folder, { clock, signal: NEVER, timeoutMs: TIMEOUT_MS });
    await dismissWatcher(folder);
    return exists ? "removed" : "not found";
  }

  private constructor(dir: string, record: LabRecord, clock: Clock) {
    this.dir = dir;
    this.hosts = hostsOf(dir, record.hosts);
    this.#record = record;
    this.#clock = clock;
    this.#cgroups = new LabCgroups(labName(dir));
  }

  /** @throws LabError if the host is unknown. */
  host(name: string): LabHost {
    const found = this.hosts.find((host) => host.name === name);
    if (found !== undefined) return found;
    throw new LabError(
      `unknown host "${name}"; the hosts are ${this.hosts.map((host) => host.name).join(", ")}`,
    );
  }

  async down(): Promise<void> {
    await Laboratory.clear(this.dir, this.#clock);
  }

  /**
   * Disconnects the host from the network; or, with `other`, blocks all traffic between the two
   * hosts.
   * @throws LabError if they are already disconnected, or a host is off.
   */
  async cut(host: string, other?: string, direction?: Direction): Promise<void> {
    if (other === undefined) await this.#changeLink(host, "cut");
    else await this.#setPartition([host, other], "apart", direction);
  }

  /**
   * Undoes `cut`.
   * @throws LabError if they are connected.
   */
  async mend(host: string, other?: string, direction?: Direction): Promise<void> {
    if (other === undefined) await this.#changeLink(host, "up");
    else await this.#setPartition([host, other], "together", direction);
  }

  /** Simulates a power failure: kills all processes of the host at once. Its disk is kept. */
  async off(host: string): Promise<void> {
    const part = [this.host(host).name] as const;
    if (!this.isOn(host)) throw new LabError(`${host} is already off`);
    // Disconnected first, because the kernel would still send FIN or RST packets for the killed
    // processes.
    await disconnectHost(this.#pidOf(SWITCH), host);
    await this.#killHost(part);
  }

  /**
   * As `off`, for all these hosts at once, and their disks lose what was not synced.
   * @throws LabError if they have no disk of their own, or one is off.
   */
  async cutPower(hosts: readonly string[]): Promise<void> {
    const pids = hosts.map((host) => this.#pidOf(this.host(host).name));
    const wait = this.#waitOptions();
    await requireDiscardableDisk(this.#record.data);
    await Promise.all(hosts.map((host) => this.#cgroups.freeze(host, wait)));
    await Promise.all(pids.map(discardUnsynced));
    await Promise.all(hosts.map((host) => this.off(host)));
    for (const host of hosts) await waitForUnmount(this.host(host), wait);
  }

  /**
   * Boots the host and connects it. Resolves once its daemons respond.
   * @throws LabError if it is already on.
   */
  async on(host: string, signal = NEVER): Promise<void> {
    if (this.isOn(host)) throw new LabError(`${host} is already on`);
    const wait = this.#waitOptions(signal);
    const switchPid = this.#pidOf(SWITCH);
    const { dir, hosts } = this;
    const context = { dir, hosts, switchPid, cgroups: this.#cgroups, settings: this.#record };
    try {
      const daemons = await bootHost(this.host(host), context, wait);
      await daemons.start("dockerd", wait);
      await daemons.start("skepd", wait);
    } catch (error) {
      await this.#killHost([this.host(host).name]);
      throw error;
    }
  }

  /**
   * Sends SIGKILL. Resolves once the daemon has exited.
   * @throws LabError if it is not running, or the host is paused.
   */
  async kill(host: string, daemon: DaemonName): Promise<void> {
    this.#requireRunning(host);
    await this.daemonsOf(host).stop(daemon, "SIGKILL", this.#waitOptions());
  }

  /**
   * Sends SIGTERM, as an init system does. Resolves once the daemon has exited.
   * @throws LabError as `kill`
   */
  async stop(host: string, daemon: DaemonName): Promise<void> {
    this.#requireRunning(host);
    await this.daemonsOf(host).stop(daemon, "SIGTERM", this.#waitOptions());
  }

  /**
   * Resolves once the daemon responds.
   * @throws LabError if it is already running, or the host is paused.
   */
  async start(host: string, daemon: DaemonName, options: StartOptions = {}): Promise<void> {
    this.#requireRunning(host);
    const { signal, flags, ...settings } = options;
    const daemons = this.#daemonsOf(host, settings);
    await daemons.start(daemon, this.#waitOptions(signal), flags);
  }

  /** Freezes all processes of the host, including containers. Resolves once they are frozen. */
  async pause(host: string): Promise<void> {
    this.#requireRunning(host);
    await this.#cgroups.freeze(host, this.#waitOptions());
  }

  /** @throws LabError if the host is not paused. */
  resume(host: string): void {
    if (!this.isPaused(host)) throw new LabError(`${host} is not paused`);
    this.#cgroups.thaw(host);
  }

  /** Runs a command on the host until it exits. A non-zero exit status is no error. */
  async exec(
    host: string,
    command: Argv,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<ProgramResult> {
    return runForResult(this.commandFor(host, command), { ...options, env: this.environment() });
  }

  /**
   * Wraps `command` so that the caller can start it on the host. For the host `switch`, it runs in
   * the network namespace of the switch.
   */
  commandFor(host: string, command: Argv): Argv {
    if (host !== SWITCH) this.#requireRunning(host);
    return commandInHost(this.#target(host), command, process.cwd());
  }

  /** Environment variables for such a command, in addition to the user's. */
  environment(): NodeJS.ProcessEnv {
    const path = `${join(this.dir, "bin")}:${SYSTEM_PATH}`;
    return { PATH: path, DOCKER_HOST: undefined, DOCKER_CONTEXT: undefined, SKEP_HOST: undefined };
  }

  isOn(host: string): boolean {
    return findInitProcess(this.dir, this.host(host).name, this.#cgroups) !== undefined;
  }

  isPaused(host: string): boolean {
    return this.#cgroups.isFrozen(this.host(host).name);
  }

  linkStates(): Promise<ReadonlyMap<string, LinkState>> {
    return linkStates(this.#pidOf(SWITCH));
  }

  /** Pairs blocked with `cut host other`, by host. */
  partitions(): Promise<ReadonlyMap<string, readonly string[]>> {
    return listPartitions(this.#pidOf(SWITCH));
  }

  /** @throws LabError if the host is off. */
  daemonsOf(host: string): HostDaemons {
    return this.#daemonsOf(host);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.down();
  }

  #daemonsOf(host: string, settings: Partial<HostSettings> = {}): HostDaemons {
    return new HostDaemons(this.host(host), this.#target(host), { ...this.#record, ...settings });
  }

  async #changeLink(host: string, state: "up" | "cut"): Promise<void> {
    const { name } = this.host(host);
    this.#requireOn(name);
    if ((await this.linkStates()).get(name) === state) {
      throw new LabError(state === "cut" ? `${name} is already cut off` : `${name} is not cut off`);
    }
    await setLink(this.#pidOf(SWITCH), name, state);
  }

  async #setPartition(
    [host, other]: readonly [string, string],
    state: "apart" | "together",
    direction: Direction = "both ways",
  ): Promise<void> {
    const pair = [this.host(host).name, this.host(other).name] as const;
    await setPartition(this.#pidOf(SWITCH), pair, state, direction);
  }

  async #killHost(part: readonly [host: string]): Promise<void> {
    await killHosts(this.dir, part, this.#cgroups, this.#waitOptions());
    await this.#cgroups.remove(part, this.#waitOptions());
  }

  #requireOn(host: string): void {
    if (!this.isOn(host)) throw new LabError(`${host} is off: switch it on first`);
  }

  #requireRunning(host: string): void {
    this.#requireOn(host);
    if (this.isPaused(host)) throw new LabError(`${host} is paused: resume it first`);
  }

  #target(host: string): HostContext {
    const name = host === SWITCH ? SWITCH : this.host(host).name;
    return { host: name, pid: this.#pidOf(name), cgroups: this.#cgroups };
  }

  #pidOf(name: string): number {
    const pid = findInitProcess(this.dir, name, this.#cgroups);
    if (pid !== undefined) return pid;
    throw new LabError(
      name === SWITCH
        ? `the switch no longer exists: take down the laboratory in ${this.dir}`
        : `${name} is off: switch it on first`,
    );
  }

  #waitOptions(signal = NEVER): WaitOptions {
    return { clock: this.#clock, signal, timeoutMs: TIMEOUT_MS };
  }
}

function isRunning(dir: string): boolean {
  return readRecord(dir)?.made === "whole" && hasInitProcesses(dir);
}

/** Resolves symbolic links as far as the path exists, so that each folder has one name. */
function canonicalPath(dir: string): string {
  const path = resolve(dir);
  if (existsSync(path)) return realpathSync(path);
  const parent = dirname(path);
  return parent === path ? path : join(canonicalPath(parent), basename(path));
}
