/** Runs this host's side of one pass of rsync. */
import { rm } from "node:fs/promises";
import type { Duplex } from "node:stream";

import type { MountSettings } from "dockerode";

import type { CopyProgress } from "../../shared/model/volumes/volume-orders.js";
import {
  type Pass,
  PATHS,
  progressAfter,
  rsyncFailure,
  rsyncScript,
  type Side,
} from "./core/rsync.js";
import type { DiskGuard } from "./disk-guard/disk-guard.js";
import { directoryMount } from "./host-paths.js";
import { runScript } from "./host-script.js";
import { withPipes } from "./script-pipes.js";
import { type VolumeEngine, volumeMount } from "./volume-engine.js";

export interface CopyRun {
  /** Each is the name of a volume of this host, or the connection to the host that has it. */
  readonly from: string | Duplex;
  readonly to: string | Duplex;
  readonly pass: Pass;
  /** Watches the room of a target that is not on the engine's disks. */
  readonly guard?: CopierOptions["guard"] | undefined;
  readonly onProgress?: (progress: CopyProgress) => void;
}

export interface CopierOptions {
  readonly engine: VolumeEngine;
  readonly guard: Pick<DiskGuard, "whileRoom">;
  readonly hostname: string;
  /** A directory of the copier's own, which the engine can mount. */
  readonly directory: string;
}

export class Copier {
  readonly #options: CopierOptions;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /** @throws FailedPreconditionError with the cause; UnavailableError it was interrupted */
  run(run: CopyRun, signal: AbortSignal): Promise<void> {
    if (typeof run.to !== "string") return this.#copy(run, signal);
    const guard = run.guard ?? this.#options.guard;
    return guard.whileRoom("the copy", (until) => this.#copy(run, until), signal);
  }

  /** Copies a directory of the host into a volume. @throws as `run` */
  import(path: string, to: string, signal: AbortSignal): Promise<void> {
    const mounts = [directoryMount(path, PATHS.source), volumeMount(to, PATHS.target, "write")];
    const copy = (until: AbortSignal): Promise<void> =>
      this.#rsync("both", mounts, { pass: "last" }, until);
    return this.#options.guard.whileRoom("the copy", copy, signal);
  }

  removeLeftovers(): Promise<void> {
    return rm(this.#options.directory, { recursive: true, force: true });
  }

  async #copy(run: CopyRun, signal: AbortSignal): Promise<void> {
    const { from, to } = run;
    const volumes = [
      ...(typeof from === "string" ? [volumeMount(from, PATHS.source, "read")] : []),
      ...(typeof to === "string" ? [volumeMount(to, PATHS.target, "write")] : []),
    ];
    const peer = [from, to].find((end) => typeof end !== "string");
    if (peer === undefined) return this.#rsync("both", volumes, run, signal);
    await withPipes(this.#options.directory, peer, (Source) => {
      const pipes = { Type: "bind", Source, Target: PATHS.pipes, ReadOnly: true } as const;
      return this.#rsync(peer === to ? "sender" : "receiver", [...volumes, pipes], run, signal);
    });
  }

  async #rsync(
    side: Side,
    Mounts: MountSettings[],
    { onProgress, pass }: Pick<CopyRun, "onProgress" | "pass">,
    signal: AbortSignal,
  ): Promise<void> {
    const { engine, hostname } = this.#options;
    let progress: CopyProgress = { bytes: 0, totalBytes: 0 };
    const onLine = (line: string): void => {
      progress = progressAfter(progress, line);
      onProgress?.(progress);
    };
    // Without this capability, the attributes `trusted.*` are invisible.
    const access = { Mounts, CapAdd: ["SYS_ADMIN"] };
    const result = await runScript(engine, { ...rsyncScript(side, pass), access, onLine }, signal);
    const failure = rsyncFailure(result, { hostname, pass, side });
    if (failure !== undefined) throw failure;
    onProgress?.({ ...progress, bytes: progress.totalBytes });
  }
}
