/**
 * The cgroups of a laboratory: one for the laboratory, one per host below it, and inside that one
 * for daemons and one for containers. They serve to freeze a whole host, and to find all processes
 * that engines leave behind.
 *
 * With cgroup v1, daemons are only in the hierarchies of the freezer and of the host's limits, whereas
 * engines put containers into all hierarchies. With v2 there is only one.
 * An engine with a raised CPU weight also has a group beside that of the laboratory.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";

import { LabError } from "./lab-error.js";
import { pollUntil, type WaitOptions } from "./poll-until.js";

/** The containers of one host get as many CPU shares as its two daemons have. */
const CONTAINER_SHARES = 2 * 1024;
/** On a real host, the system's services have twice the weight of the tasks. */
const ENGINE_SHARES = 2 * CONTAINER_SHARES;
/** A fork bomb on each of several hosts leaves the machine most of its 32,768 pids. */
const LIMITED_HOST_PIDS = 4_096;

export interface CgroupMounts {
  /** The hierarchy used for freezing. */
  readonly freezer: { readonly version: 1 | 2; readonly path: string };
  /** All hierarchies, since engines may create groups in each. */
  readonly all: readonly string[];
}

/**
 * @param mounts content of /proc/self/mounts.
 * @returns undefined without a hierarchy that supports freezing.
 */
export function cgroupMounts(mounts: string): CgroupMounts | undefined {
  const found = mounts.split("\n").flatMap((line) => {
    const [, path = "", type = "", options = ""] = line.split(" ");
    return type === "cgroup" || type === "cgroup2" ? [{ path, type, options }] : [];
  });
  const all = found.map(({ path }) => path);
  const v1 = found.find(
    ({ type, options }) => type === "cgroup" && options.split(",").includes("freezer"),
  );
  if (v1 !== undefined) return { freezer: { version: 1, path: v1.path }, all };
  const v2 = found.find(({ type }) => type === "cgroup2");
  return v2 === undefined ? undefined : { freezer: { version: 2, path: v2.path }, all };
}

/** Selects one host of a laboratory; empty: all hosts. */
export type LabPart = readonly [] | readonly [host: string];

export class LabCgroups {
  readonly #mounts: CgroupMounts;
  readonly #name: string;

  /**
   * @param name is the name of the laboratory.
   * @throws LabError if no cgroup that supports freezing is mounted.
   */
  constructor(name: string) {
    const mounts = cgroupMounts(readFileSync("/proc/self/mounts", "utf8"));
    if (mounts === undefined) {
      throw new LabError("no cgroup that supports freezing is mounted on this machine");
    }
    this.#mounts = mounts;
    this.#name = name;
  }

  create(host: string): void {
    mkdirSync(this.#folder(host, "daemons"), { recursive: true });
    mkdirSync(this.#folder(host, "containers"), { recursive: true });
  }

  /**
   * With cgroup v1, each daemon and each command weighs as much as all containers of the laboratory
   * together (autogroups, sched(7)), and servers in containers starve on a busy machine.
   */
  raiseContainerWeight(hosts: number): void {
    this.#setShares(this.#name, hosts * CONTAINER_SHARES);
  }

  /**
   * A few busy tasks get the shares of all containers, and would starve an engine that starts a task.
   * The first call must precede the host's boot. It has no effect with cgroup v2.
   */
  raiseEngineWeight(host: string): void {
    this.#setShares(this.#engineGroup(host), ENGINE_SHARES);
  }

  /**
   * Limits the memory and the processes of a host. The first call must precede its boot.
   * @throws LabError if this machine lacks a controller.
   */
  limit(host: string, memoryBytes: number): void {
    const memoryFile = this.#mounts.freezer.version === 1 ? "memory.limit_in_bytes" : "memory.max";
    try {
      writeFileSync(join(this.#addController(host, "memory"), memoryFile), String(memoryBytes));
      writeFileSync(join(this.#addController(host, "pids"), "pids.max"), String(LIMITED_HOST_PIDS));
    } catch (cause) {
      throw new LabError(`cannot limit ${host}: ${(cause as Error).message}`, { cause });
    }
  }

  /** The beginning of a command line whose remainder runs among the host's daemons. */
  joinCommand(host: string): readonly [string, ...string[]] {
    return this.#joinCommand(join(this.#name, host, "daemons"));
  }

  /** The beginning of a command line whose remainder has the CPU weight of the host's engine. */
  joinEngineCommand(host: string): readonly [string, ...string[]] {
    return this.#joinCommand(this.#engineGroup(host));
  }

  /** Value for the engine's `--cgroup-parent`. */
  containerParent(host: string): string {
    return join("/", this.#name, host, "containers");
  }

  /** Value for `--task-cgroup` of `skepd`. */
  taskGroup(host: string): string {
    return join(this.containerParent(host), "skep");
  }

  isFrozen(host: string): boolean {
    const { version } = this.#mounts.freezer;
    const file = version === 1 ? "freezer.self_freezing" : "cgroup.freeze";
    return readOrEmpty(join(this.#folder(host), file)).trim() === "1";
  }

  /** Resolves once all processes of the host are frozen. */
  async freeze(host: string, wait: WaitOptions): Promise<void> {
    const { version } = this.#mounts.freezer;
    const folder = this.#folder(host);
    const [file, expected] =
      version === 1 ? ["freezer.state", /^FROZEN$/m] : ["cgroup.events", /^frozen 1$/m];
    await pollUntil(`${host} to freeze`, wait, () => {
      // With cgroup v1, a request can miss a process that is just starting, so it is repeated.
      if (version === 1) writeFileSync(join(folder, "freezer.state"), "FROZEN");
      else writeFileSync(join(folder, "cgroup.freeze"), "1");
      return expected.test(readOrEmpty(join(folder, file))) ? "frozen" : undefined;
    });
  }

  thaw(host: string): void {
    thawFolder(this.#folder(host), this.#mounts.freezer.version);
  }

  /** Includes paused containers: with cgroup v1, a frozen process cannot be killed. */
  thawAll(part: LabPart): void {
    const { version } = this.#mounts.freezer;
    for (const folder of foldersBelow(this.#folder(...part))) thawFolder(folder, version);
  }

  /** Pids of all processes in these groups. */
  pids(part: LabPart): number[] {
    return foldersBelow(this.#folder(...part)).flatMap((folder) =>
      pidsIn(join(folder, "cgroup.procs")),
    );
  }

  /** Pids of the host's processes outside of containers. */
  daemonPids(host: string): number[] {
    return pidsIn(this.#folder(host, "daemons", "cgroup.procs"));
  }

  /**
   * Resolves once all groups are removed, in every hierarchy. They must contain no running process.
   */
  async remove(part: LabPart, wait: WaitOptions): Promise<void> {
    const tops = this.#mounts.all.map((path) => join(path, this.#name, ...part));
    if (part.length === 0) tops.push(...this.#engineFolders());
    // The kernel reports a group as empty only some time after its last process was killed.
    await pollUntil(`the control groups ${this.#name} to be empty`, wait, () => {
      for (const folder of tops.flatMap(foldersBelow).reverse()) tryRemove(folder);
      return tops.some((top) => existsSync(top)) ? undefined : "gone";
    });
  }

  #joinCommand(group: string): readonly [string, ...string[]] {
    const joins = this.#mounts.all
      .map((path) => join(path, group, "cgroup.procs"))
      .filter((file) => existsSync(file))
      .map((file) => `echo $$ > '${file}'`);
    return ["sh", "-c", [...joins, 'exec "$@"'].join(" && "), "sh"];
  }

  /** Undefined with cgroup v2. */
  get #cpuHierarchy(): string | undefined {
    return this.#mounts.all.find((path) => existsSync(join(path, "cpu.shares")));
  }

  #setShares(group: string, shares: number): void {
    const cpu = this.#cpuHierarchy;
    if (cpu === undefined) return;
    mkdirSync(join(cpu, group), { recursive: true });
    writeFileSync(join(cpu, group, "cpu.shares"), String(shares));
  }

  #engineGroup(host: string): string {
    return `${this.#name}-engine-${host}`;
  }

  #engineFolders(): string[] {
    const cpu = this.#cpuHierarchy;
    if (cpu === undefined) return [];
    const names = readdirSync(cpu).filter((name) => name.startsWith(this.#engineGroup("")));
    return names.map((name) => join(cpu, name));
  }

  /** @returns the host's group in the hierarchy of this controller */
  #addController(host: string, controller: string): string {
    const { path, version } = this.#mounts.freezer;
    if (version === 2) {
      for (const parent of [path, this.#folder()])
        writeFileSync(join(parent, "cgroup.subtree_control"), `+${controller}`);
      return this.#folder(host);
    }
    const hierarchy = this.#mounts.all.find((mount) => basename(mount) === controller);
    if (hierarchy === undefined) throw new LabError(`the ${controller} controller is not mounted`);
    mkdirSync(join(hierarchy, this.#name, host, "daemons"), { recursive: true });
    return join(hierarchy, this.#name, host);
  }

  #folder(...names: readonly string[]): string {
    return join(this.#mounts.freezer.path, this.#name, ...names);
  }
}

function thawFolder(folder: string, version: 1 | 2): void {
  const [file, word] = version === 1 ? ["freezer.state", "THAWED"] : ["cgroup.freeze", "0"];
  if (existsSync(join(folder, file))) writeFileSync(join(folder, file), word);
}

/** Lists the folder and all folders below it, with parents before their children. */
function foldersBelow(top: string): string[] {
  if (!existsSync(top)) return [];
  const below = readdirSync(top, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name));
  return [top, ...below.sort()];
}

function tryRemove(folder: string): void {
  try {
    rmdirSync(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "EBUSY" && code !== "ENOENT") throw error;
  }
}

function pidsIn(procsFile: string): number[] {
  return readOrEmpty(procsFile).split("\n").filter(Boolean).map(Number);
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
