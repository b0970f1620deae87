/**
 * A container with a health check, as the engine runs it: the check runs once per interval; as many
 * consecutive failures as configured retries make the container unhealthy, a success makes it
 * healthy. Failures within the start period do not count until the check has passed once.
 */
import type { HealthConfig } from "../../shared/docker-api/container-spec.js";
import type { TaskObservation } from "../../worker/engine/core/observation.js";

const NS_PER_MS = 1e6;
/** The engine's default. */
const DEFAULT_INTERVAL_MS = 30_000;
const DEFAULT_RETRIES = 3;

export class CheckedContainer {
  readonly intervalMs: number;
  readonly #startPeriodMs: number;
  readonly #retries: number;
  readonly #startedMs: number;
  /** Time from the start until the check can pass. */
  readonly #warmUpMs: number;
  /** Result of the check after the warm-up. */
  health: "healthy" | "unhealthy" = "healthy";
  #failures = 0;
  #observed: TaskObservation = {
    kind: "running",
    containerId: "checked",
    pid: 1,
    health: "starting",
    ports: [],
  };

  constructor(config: HealthConfig, { nowMs, warmUpMs }: { nowMs: number; warmUpMs: number }) {
    this.intervalMs = (config.Interval ?? 0) / NS_PER_MS || DEFAULT_INTERVAL_MS;
    this.#startPeriodMs = (config.StartPeriod ?? 0) / NS_PER_MS;
    this.#retries = config.Retries || DEFAULT_RETRIES;
    this.#startedMs = nowMs;
    this.#warmUpMs = warmUpMs;
  }

  get observed(): TaskObservation {
    return this.#observed;
  }

  check(nowMs: number): void {
    if (this.#observed.kind !== "running") return;
    const ageMs = nowMs - this.#startedMs;
    const isInStartPeriod = this.#observed.health === "starting" && ageMs < this.#startPeriodMs;
    if (this.health === "healthy" && ageMs >= this.#warmUpMs) {
      this.#failures = 0;
      this.#observed = { ...this.#observed, health: "healthy" };
    } else if (!isInStartPeriod) {
      this.#failures += 1;
      if (this.#failures < this.#retries) return;
      this.#observed = { ...this.#observed, health: "unhealthy" };
    }
  }

  end(exitCode: number): void {
    const { observed } = this;
    if (observed.kind !== "running") return;
    this.#observed = { kind: "exited", containerId: observed.containerId, exitCode };
  }
}
