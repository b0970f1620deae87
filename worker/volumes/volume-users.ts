/** Makes sure that no container uses a volume. Skep's own containers are awaited or removed, and others refuse the order. */
import { childController } from "../../shared/async/signals.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { jsonLines } from "../../shared/engine/engine-messages.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { ClusterId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import { isTaskOfCluster } from "../engine/docker/container-labels.js";
import {
  type EngineContainer,
  HELPER_LABEL,
  inUseError,
  type VolumeEngine,
} from "./volume-engine.js";

/** The task of a removed service may still be stopping. This exceeds the default grace period. */
const TASK_END_MS = 15_000;
const POLL_MS = 200;
const NOT_RUNNING = ["created", "exited", "dead", "removing"];

interface MountEvent {
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
}

interface VolumeUsersOptions {
  readonly engine: VolumeEngine;
  readonly clusterId: ClusterId;
  readonly clock: Clock;
}

export class VolumeUsers {
  readonly #options: VolumeUsersOptions;

  constructor(options: VolumeUsersOptions) {
    this.#options = options;
  }

  /** Afterwards the engine can remove the volume. @throws FailedPreconditionError */
  async remove(name: string, signal: AbortSignal): Promise<void> {
    const own = await this.#awaitIdle(name, "refuse", signal);
    await Promise.all(
      own.map(({ Id, Labels }) => this.#options.engine.removeContainer(Id, Labels)),
    );
  }

  /**
   * Runs `work` while no container can write to the volume.
   * @param stopped what to do about stopped containers of users
   * @throws FailedPreconditionError a container runs, or has started meanwhile
   */
  async whileIdle<T>(
    name: string,
    stopped: "allow" | "refuse",
    work: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    using idle = childController(signal);
    this.#failOnWriter(name, idle.signal).catch((error: unknown) => idle.abort(error));
    try {
      await this.#awaitIdle(name, stopped, idle.signal);
      const result = await work(idle.signal);
      await this.#awaitIdle(name, stopped, idle.signal);
      idle.signal.throwIfAborted();
      return result;
    } finally {
      idle.abort();
    }
  }

  /** Only events show a container that starts and is removed between two lists. */
  async #failOnWriter(name: string, signal: AbortSignal): Promise<never> {
    const { clock, engine } = this.#options;
    const filters = JSON.stringify({ type: ["volume"], event: ["mount"] });
    const since = clock.wallMs() / SECOND_MS;
    const events = await dockerodeOf(engine.client, signal).getEvents({ filters, since });
    for await (const event of jsonLines(events)) {
      const { Attributes, ID } = (event as MountEvent).Actor;
      if (ID === name && Attributes["read/write"] !== "false")
        throw inUseError(name, { Id: Attributes["container"] ?? "", Names: [] });
    }
    throw new EngineUnavailableError("the Docker engine ended its event stream");
  }

  /** @returns Skep's own containers with the volume */
  async #awaitIdle(
    name: string,
    stopped: "allow" | "refuse",
    signal: AbortSignal,
  ): Promise<readonly EngineContainer[]> {
    const { clock, clusterId, engine } = this.#options;
    const isTask = ({ Labels }: EngineContainer): boolean => isTaskOfCluster(Labels, clusterId);
    const isOwn = (container: EngineContainer): boolean =>
      isTask(container) || container.Labels?.[HELPER_LABEL] !== undefined;
    const deadlineMs = clock.nowMs() + TASK_END_MS;
    for (;;) {
      const all = await engine.containersWith(name, signal);
      const foreign = all.find(
        (container) => !isOwn(container) && (stopped === "refuse" || isRunning(container)),
      );
      if (foreign !== undefined) throw inUseError(name, foreign);
      const task = all.find((container) => isTask(container) && isRunning(container));
      if (task === undefined) return all.filter(isOwn);
      if (clock.nowMs() >= deadlineMs) throw inUseError(name, task);
      await clock.sleep(POLL_MS, signal);
    }
  }
}

function isRunning({ State }: EngineContainer): boolean {
  return !NOT_RUNNING.includes(State);
}
