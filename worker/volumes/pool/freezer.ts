/**
 * Takes snapshots of copies while no container can write to them.
 *
 * The helper freezes and thaws within one command, and has a watchdog, so the tasks go on if `skepd` or the
 * engine dies. If the helper dies or hangs, `skepd` thaws them.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { cgroupToFreeze } from "../../engine/core/freezer-group.js";
import { copyPath } from "../../engine/core/pooled-options.js";
import type { FreezeRecord } from "./freeze-record.js";
import type { AttachedPool } from "./pool-mount.js";
import type { FreezeListener } from "./snapshots.js";

/** A snapshot is one commit of the pool. A disk that needs longer gets a late standby. */
const FREEZE_LIMIT_MS = 3 * SECOND_MS;
/** After this much longer, the helper's own watchdog has failed. */
const HELPER_MARGIN_MS = SECOND_MS;
/** An attempt fails if a container starts during it. */
const ATTEMPTS = 3;
/** A host has far fewer running containers with pooled volumes. */
const CGROUPS_KEPT = 1_000;

export interface FrozenCopy {
  readonly copyId: string;
  /** The names of its volumes. It has two during a rename. */
  readonly volumes: readonly string[];
  /** The path of the new subvolume, which must not exist. */
  readonly target: string;
}

interface FreezeRequest {
  readonly copies: readonly FrozenCopy[];
  readonly access: "ro" | "rw";
  readonly onFreeze?: FreezeListener | undefined;
}

interface FreezerOptions {
  readonly client: EngineClient;
  readonly record: FreezeRecord;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Freezer {
  readonly #options: FreezerOptions;
  /** Two freezes may share a container, and the first would thaw it during the second. */
  readonly #freezes = new Limiter(1);
  /** By the id of the container. */
  readonly #cgroups = new Map<string, string>();

  constructor(options: FreezerOptions) {
    this.#options = options;
  }

  /** The ids of the containers that can write to these volumes. One that a user has paused cannot. */
  async writers(volumes: readonly string[], signal: AbortSignal): Promise<string[]> {
    if (volumes.length === 0) return [];
    const filters = JSON.stringify({ volume: volumes, status: ["running"] });
    const containers = await dockerodeOf(this.#options.client, signal).listContainers({ filters });
    return containers
      .filter(({ Mounts }) => Mounts.some(({ Name = "", RW }) => RW && volumes.includes(Name)))
      .map(({ Id }) => Id);
  }

  /** Creates the targets, all of one moment. */
  snapshot(pool: AttachedPool, request: FreezeRequest, signal: AbortSignal): Promise<void> {
    const { copies } = request;
    return this.#freezes.run(async () => {
      for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
        const isSound = await this.#attempt(pool, request, signal).catch(async (error: unknown) => {
          await this.#purge(pool, copies).catch((cause: unknown) =>
            this.#options.logger.debug({ error: cause }, "failed to remove unfinished snapshots"),
          );
          throw error;
        });
        if (isSound) return;
        await this.#purge(pool, copies);
      }
      throw new UnavailableError("failed to take a snapshot: its containers keep starting");
    }, signal);
  }

  /** @returns false if a writer was not frozen */
  async #attempt(
    pool: AttachedPool,
    request: FreezeRequest,
    signal: AbortSignal,
  ): Promise<boolean> {
    const volumes = request.copies.flatMap((copy) => copy.volumes);
    const frozen = new Map<string, string>();
    for (const id of await this.writers(volumes, signal)) {
      const cgroup = await this.#cgroupOf(pool, id);
      if (cgroup !== undefined) frozen.set(id, cgroup);
      else if ((await this.writers(volumes, signal)).includes(id))
        throw new FailedPreconditionError(
          `failed to take a snapshot: container ${id.slice(0, 12)} has no cgroup with a freezer`,
        );
    }
    await this.#take(pool, [...new Set(frozen.values())], request);
    const writers = await this.writers(volumes, signal);
    return writers.every((id) => frozen.has(id));
  }

  async #take(
    pool: AttachedPool,
    cgroups: readonly string[],
    { access, copies, onFreeze }: FreezeRequest,
  ): Promise<void> {
    const { clock, logger, record } = this.#options;
    // Without a writer, nothing waits for a slow disk.
    const limitMs = cgroups.length > 0 ? FREEZE_LIMIT_MS : 20 * FREEZE_LIMIT_MS;
    const pairs = copies.flatMap((copy) => [copyPath(copy.copyId), copy.target]);
    const words = ["take", limitMs / SECOND_MS, access, ...cgroups, "--", ...pairs];
    const thawed = new AbortController();
    const thaw = (): void => {
      thawed.abort(new UnavailableError("failed to take a snapshot: the pool's helper was late"));
      try {
        record.thaw();
      } catch (error) {
        logger.error({ error }, "failed to thaw the tasks of a snapshot");
      }
    };
    record.begin(cgroups);
    const onThaw = cgroups.length > 0 ? onFreeze?.() : undefined;
    const timer = clock.after(limitMs + HELPER_MARGIN_MS, thaw);
    try {
      await pool.run({ purpose: "take a snapshot", words });
      record.end();
      thawed.signal.throwIfAborted();
    } catch (error) {
      // The command alone may have been killed.
      thaw();
      if (!(error instanceof EngineUnavailableError)) record.end();
      throw error;
    } finally {
      timer.cancel();
      onThaw?.();
    }
  }

  async #cgroupOf(pool: AttachedPool, containerId: string): Promise<string | undefined> {
    if (!this.#cgroups.has(containerId)) {
      const [path] = await pool.run({ purpose: "find a cgroup", words: ["cgroup", containerId] });
      if (this.#cgroups.size >= CGROUPS_KEPT) this.#cgroups.clear();
      if (path !== undefined) this.#cgroups.set(containerId, cgroupToFreeze(path));
    }
    return this.#cgroups.get(containerId);
  }

  async #purge(pool: AttachedPool, copies: readonly FrozenCopy[]): Promise<void> {
    const targets = copies.map(({ target }) => target);
    await pool.run({ purpose: "remove a snapshot", words: ["purge", ...targets] });
  }
}
