/**
 * Reports since when this host needs a reboot. Debian and Ubuntu say so with a file, but each further
 * upgrade touches that file again, and `/run` has no times of creation before Linux 5.18.
 */
import { readFile, stat } from "node:fs/promises";

import { pause } from "../../shared/async/signals.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { StoredMap } from "./stored-map.js";

interface RebootMonitorOptions {
  /** The earliest time that the file had, by the id of the boot. */
  readonly earliest: StoredMap<number>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly files?: typeof FILES;
}

const FILES = { required: "/run/reboot-required", bootId: "/proc/sys/kernel/random/boot_id" };
const PERIOD_MS = 20_000;

export class RebootMonitor {
  readonly #options: RebootMonitorOptions;
  #sinceMs: number | undefined;

  constructor(options: RebootMonitorOptions) {
    this.#options = options;
  }

  /** A timestamp, or undefined if no reboot is due. */
  get dueSince(): string | undefined {
    return this.#sinceMs === undefined ? undefined : new Date(this.#sinceMs).toISOString();
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.check();
      await pause(this.#options.clock, PERIOD_MS, signal);
    }
  }

  async check(): Promise<void> {
    const sinceMs = await this.#readSinceMs();
    if (sinceMs === this.#sinceMs) return;
    this.#sinceMs = sinceMs;
    this.#options.onChange();
  }

  async #readSinceMs(): Promise<number | undefined> {
    const { earliest, files = FILES } = this.#options;
    const known = await earliest.read();
    const file = await stat(files.required).catch(() => undefined);
    if (file === undefined) {
      if (known.size > 0) await earliest.update((times) => times.clear());
      return undefined;
    }
    const bootId = (await readFile(files.bootId, "utf8").catch(() => "")).trim();
    const knownMs = known.get(bootId) ?? Infinity;
    const sinceMs = Math.min(knownMs, file.mtimeMs, file.birthtimeMs || Infinity);
    if (sinceMs < knownMs) await earliest.update((times) => times.set(bootId, sinceMs));
    return sinceMs;
  }
}
