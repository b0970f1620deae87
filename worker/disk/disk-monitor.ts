/**
 * Watches the disks of the engine, of volumes and of `skepd`. It cleans a disk that fills up, and
 * reports what is still short afterwards. A node whose engine has a full disk gets no new tasks.
 */
import { DAY_MS, MINUTE_MS } from "../../shared/core/time.js";
import type { DiskUsage } from "../../shared/docker-api/cluster-usage.js";
import type { DiskDescription, DiskShortage } from "../../shared/docker-api/node-spec.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { type DiskLimits, isClean, needsCleaning, usedPercent } from "./core/disk-space.js";
import { type DiskState, NEW_DISK, nextDiskState } from "./core/disk-state.js";
import type { Disk, Disks } from "./disks.js";
import type { StoredMap } from "./stored-map.js";

/** Removes one kind of Skep's own files from a disk that fills up. */
export interface DiskCleaner {
  /** The cleaner is called only while the disk of one of these folders fills up. */
  folders(): readonly string[];
  /** @returns how many things it has removed */
  clean(isEnough: () => Promise<boolean>, signal: AbortSignal): Promise<number>;
}

export interface DiskMonitorOptions {
  /** Folders of the engine that runs the tasks; empty until it has answered. */
  readonly engineFolders: () => readonly string[];
  readonly dataDir: string;
  readonly disks: Disks;
  readonly limits: DiskLimits;
  /** A later cleaner is called only if the earlier cleaners have not freed enough. */
  readonly cleaners: readonly DiskCleaner[];
  /** The states are stored, so that a restart does not end a forecast. */
  readonly states: StoredMap<DiskState>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface MeasuredDisk extends Disk {
  readonly usage: DiskUsage;
}

const PERIOD_MS = 5_000;
/** The pause after a round that found nothing to remove. */
const PAUSE_MS = MINUTE_MS;
/** The disks are listed again at this interval, because volumes are mounted with their tasks. */
const SEARCH_PERIOD_MS = MINUTE_MS;

export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  #found = { folders: "", disks: [] as readonly Disk[], untilMs: 0 };
  #description: DiskDescription | undefined;
  #nextCleaningMs = 0;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
  }

  /** The disks' part of the node's description; undefined while there is space. */
  get description(): DiskDescription | undefined {
    return this.#description;
  }

  /** The fullest disk comes first. */
  async readUsage(): Promise<DiskUsage[]> {
    const usages = (await this.#measure()).map(({ usage }) => usage);
    return usages.sort((a, b) => usedPercent(b) - usedPercent(a));
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      for (;;) {
        await this.#check(signal);
        await this.#options.clock.sleep(PERIOD_MS, signal);
      }
    } catch (cause) {
      if (!signal.aborted) throw cause;
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { clock, limits, logger, onChange } = this.#options;
    let disks = await this.#measure();
    const filling = disks.find(({ usage }) => needsCleaning(usedPercent(usage), limits));
    if (filling !== undefined && clock.nowMs() >= this.#nextCleaningMs) {
      if ((await this.#clean(signal)) === 0) {
        const { folder } = filling;
        logger.warn({ folder }, "the disk is filling up, and Skep has nothing to remove");
        this.#nextCleaningMs = clock.nowMs() + PAUSE_MS;
      }
      disks = await this.#measure();
    }
    const before = this.#description;
    const now = this.#describe(await this.#findShortages(disks));
    if (canonicalText(now) === canonicalText(before)) return;
    this.#description = now;
    if (now?.Full !== before?.Full) {
      if (now?.Full === undefined) logger.info({}, "the disk has space again: taking new tasks");
      else logger.warn({ reason: now.Full }, "the disk is full: this node takes no new tasks");
    }
    onChange();
  }

  async #clean(signal: AbortSignal): Promise<number> {
    const { cleaners, disks, limits, logger } = this.#options;
    const percent = async (cleaner: DiskCleaner): Promise<number> => {
      const usages = await Promise.all(cleaner.folders().map((folder) => disks.measure(folder)));
      return Math.max(0, ...usages.filter((usage) => usage !== undefined).map(usedPercent));
    };
    // The cleaners are chosen first, because one may leave its disk just below the limit, but not clean.
    const needed: DiskCleaner[] = [];
    for (const cleaner of cleaners)
      if (needsCleaning(await percent(cleaner), limits)) needed.push(cleaner);
    let removed = 0;
    for (const cleaner of needed) {
      const isEnough = async (): Promise<boolean> => isClean(await percent(cleaner), limits);
      if (await isEnough()) continue;
      try {
        removed += await cleaner.clean(isEnough, signal);
      } catch (error) {
        signal.throwIfAborted();
        logger.warn({ error }, "the disk is filling up, and cleaning it has failed");
      }
    }
    return removed;
  }

  /** The folder of an unmounted disk would show the figures of another disk, as a second one. */
  async #measure(): Promise<MeasuredDisk[]> {
    const measured = await this.#measureFound();
    const mounted = await Promise.all(measured.map((disk) => this.#options.disks.isMounted(disk)));
    if (!mounted.includes(false)) return measured;
    this.#found.untilMs = 0;
    return this.#measureFound();
  }

  async #measureFound(): Promise<MeasuredDisk[]> {
    const { clock, dataDir, disks, engineFolders } = this.#options;
    const volumes = engineFolders().map((folder) => `${folder}/volumes`);
    const folders = [...engineFolders(), ...volumes, dataDir];
    if (folders.join() !== this.#found.folders || clock.nowMs() >= this.#found.untilMs) {
      const untilMs = clock.nowMs() + SEARCH_PERIOD_MS;
      this.#found = { folders: folders.join(), disks: await disks.find(folders), untilMs };
    }
    const measured: MeasuredDisk[] = [];
    for (const disk of this.#found.disks) {
      const usage = await disks.measure(disk.folder);
      if (usage !== undefined) measured.push({ ...disk, usage });
    }
    return measured;
  }

  async #findShortages(disks: readonly MeasuredDisk[]): Promise<DiskShortage[]> {
    const { clock, dataDir, engineFolders, limits, states } = this.#options;
    const atMs = clock.wallMs();
    const shortages: DiskShortage[] = [];
    for (const { folder, mountPoint, usage } of disks) {
      const resources = [
        { name: "space", used: usage.UsedBytes, total: usage.TotalBytes },
        { name: "inodes", used: usage.UsedInodes, total: usage.TotalInodes },
      ] as const;
      for (const { name, total, used } of resources) {
        const key = `${name} ${mountPoint}`;
        const before = (await states.read()).get(key) ?? NEW_DISK;
        const state = nextDiskState(before, { atMs, used, total }, limits);
        if (state !== before) await this.#store(key, state);
        if (state.level !== "fine")
          shortages.push({
            Path: folder,
            MountPoint: mountPoint,
            // The process engine uses the data directory, and has no images.
            HasImages: folder !== dataDir && engineFolders().includes(folder),
            Resource: name,
            Level: state.level,
          });
      }
    }
    return shortages;
  }

  /** Stores a disk's state, and forgets the disks that are no longer measured. */
  async #store(key: string, state: DiskState): Promise<void> {
    const oldestMs = this.#options.clock.wallMs() - DAY_MS;
    await this.#options.states.update((states) => {
      states.set(key, state);
      for (const [other, { samples }] of states)
        if (samples.every(({ atMs }) => atMs < oldestMs)) states.delete(other);
    });
  }

  /** The description omits current figures, because each change of it is a write. */
  #describe(shortages: DiskShortage[]): DiskDescription | undefined {
    if (shortages.length === 0) return undefined;
    const { engineFolders, limits } = this.#options;
    const full = shortages.find(
      ({ Level, Path }) => Level === "full" && engineFolders().includes(Path),
    );
    if (full === undefined) return { Shortages: shortages };
    const condition =
      full.Resource === "space"
        ? `is more than ${limits.fullAbove}% full`
        : `has used more than ${limits.fullAbove}% of its inodes`;
    return { Full: `the disk of ${full.Path} ${condition}`, Shortages: shortages };
  }
}
