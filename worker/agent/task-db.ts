/**
 * The agent's state on disk: the highest fence, the assignments, and the statuses not yet reported.
 * Two files, each replaced atomically. Assignments are durable before the agent acts on them;
 * statuses are written with a delay, because lost ones can be observed again from the engine.
 *
 * A file with a wrong checksum is renamed and logged, never partially used. Of a file in a later
 * format only the fence is used, so that an outdated manager is still rejected. So every format must
 * have this header, and a `fence` at the top level of its content.
 */
import { createHash } from "node:crypto";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { makePrivateFolder, readFileIfExists, replaceFile } from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { compareFences, type Fence, LOWEST_FENCE } from "../../shared/model/fence.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type {
  AgentStorage,
  StoredAgentState,
  StoredAssignments,
  StoredStatus,
} from "./agent-storage.js";

interface Fenced {
  readonly fence: Fence;
}

interface StoredStatuses extends Fenced {
  /** The fence is stored here too: if the other file is damaged, it must not decrease. */
  readonly fence: Fence;
  readonly statuses: readonly StoredStatus[];
}

/** This is the format since release 0.1.0. A new one is added to those that `decode` reads. */
const FORMAT = 1;
const ASSIGNMENTS_FILE = "assignments.json";
const STATUSES_FILE = "statuses.json";
/**
 * A starting task changes its status five times within a second: one write covers all changes of
 * all tasks.
 */
const WRITE_DELAY_MS = 1_000;

export class TaskDb implements AgentStorage {
  readonly #folder: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #fence: Fence = LOWEST_FENCE;
  #statuses: (() => readonly StoredStatus[]) | undefined;
  #writeTimer: Timer | undefined;
  #writing: Promise<void> | undefined;

  constructor(options: {
    readonly folder: string;
    readonly clock: Clock;
    readonly logger: Logger;
  }) {
    this.#folder = options.folder;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  async read(): Promise<StoredAgentState> {
    await makePrivateFolder(this.#folder);
    const assignments = await this.#readFile<StoredAssignments>(ASSIGNMENTS_FILE);
    const statuses = await this.#readFile<StoredStatuses>(STATUSES_FILE);
    this.#fence = laterFence(assignments?.fence ?? LOWEST_FENCE, statuses?.fence ?? LOWEST_FENCE);
    const nothing = { managers: [], tasks: [], templates: [] };
    return {
      assignments: { ...nothing, ...assignments, fence: this.#fence },
      statuses: statuses?.statuses ?? [],
      memory: assignments?.tasks === undefined ? "none" : "kept",
    };
  }

  async saveAssignments(assignments: StoredAssignments): Promise<void> {
    this.#fence = assignments.fence;
    await replaceFile(this.#path(ASSIGNMENTS_FILE), encode(assignments), "durable");
  }

  saveStatuses(statuses: () => readonly StoredStatus[]): void {
    this.#statuses = statuses;
    this.#writeTimer ??= this.#clock.after(WRITE_DELAY_MS, () => {
      this.#writeTimer = undefined;
      void this.flush();
    });
  }

  async flush(): Promise<void> {
    this.#writeTimer?.cancel();
    this.#writeTimer = undefined;
    this.#writing ??= this.#writeStatuses().finally(() => {
      this.#writing = undefined;
    });
    await this.#writing;
  }

  async clear(): Promise<void> {
    this.#statuses = undefined;
    await this.flush();
    this.#fence = LOWEST_FENCE;
    await rm(this.#path(ASSIGNMENTS_FILE), { force: true });
    await rm(this.#path(STATUSES_FILE), { force: true });
  }

  async #writeStatuses(): Promise<void> {
    while (this.#statuses !== undefined) {
      const statuses = this.#statuses();
      this.#statuses = undefined;
      const stored: StoredStatuses = { fence: this.#fence, statuses };
      try {
        await replaceFile(this.#path(STATUSES_FILE), encode(stored), "soon");
      } catch (error) {
        // A full disk must not affect the tasks; statuses are still reported from memory.
        this.#logger.error({ error }, "cannot write task statuses");
      }
    }
  }

  /**
   * @returns undefined if the file is missing or damaged, and only the fence of a later format
   * @throws FailedPreconditionError for a later format without a fence
   */
  async #readFile<T extends Fenced>(name: string): Promise<(Fenced & Partial<T>) | undefined> {
    const path = this.#path(name);
    const text = await readFileIfExists(path);
    if (text === undefined) return undefined;
    const decoded = decode(text);
    // The checksum matches, so the content is as written.
    if (decoded?.format === FORMAT) return decoded.content as T;
    if (decoded !== undefined) return this.#readLaterFormat(path, decoded) as Fenced & Partial<T>;
    const damagedPath = `${path}.damaged-${Math.floor(this.#clock.wallMs())}`;
    await rename(path, damagedPath);
    this.#logger.error(
      { path: damagedPath },
      "the agent's state file is damaged and was renamed; waiting for a manager's assignments",
    );
    return undefined;
  }

  /** The file stays in place until the next write, because it may hold the only copy of the fence. */
  #readLaterFormat(path: string, { format, content }: Decoded): Fenced {
    const { fence } = (content ?? {}) as Partial<Fenced>;
    const found = `${path} has format ${format} of a later release; this one reads formats up to ${FORMAT}`;
    if (!isFence(fence))
      throw new FailedPreconditionError(
        `${found}. Start the later release again, or remove the file if no outdated manager can still be running`,
      );
    this.#logger.warn({ path, format }, `${found}: waiting for a manager's assignments`);
    return { fence };
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }
}

/**
 * The first line holds format and checksum, the second the content, so that truncation and
 * corruption are detected.
 */
function encode(content: unknown): string {
  const body = JSON.stringify(content);
  return `${JSON.stringify({ format: FORMAT, sha256: digest(body) })}\n${body}\n`;
}

interface Decoded {
  readonly format: number;
  readonly content: unknown;
}

/** @returns undefined for a damaged file */
function decode(text: string): Decoded | undefined {
  const [header = "", body = ""] = text.split("\n");
  try {
    const { format, sha256 } = JSON.parse(header) as { format?: unknown; sha256?: string };
    if (typeof format !== "number" || format < FORMAT || sha256 !== digest(body)) return undefined;
    return { format, content: JSON.parse(body) };
  } catch {
    return undefined;
  }
}

function isFence(value: unknown): value is Fence {
  const { epoch, term, sequence } = (value ?? {}) as Partial<Record<keyof Fence, unknown>>;
  return [epoch, term, sequence].every(Number.isSafeInteger);
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function laterFence(a: Fence, b: Fence): Fence {
  return compareFences(a, b) < 0 ? b : a;
}
