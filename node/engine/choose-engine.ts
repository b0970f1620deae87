/** Chooses the engine that runs this host's tasks. */
import { EngineClient, EngineTimeoutError } from "../../shared/engine/engine-client.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { EngineKind } from "../data-folder/node-settings.js";

/** Values of `--engine`. `auto` uses Docker where it listens, else plain processes. */
export const ENGINE_CHOICES = ["auto", "docker", "process"] as const;
export type EngineChoice = (typeof ENGINE_CHOICES)[number];

export const DEFAULT_ENGINE_SOCKET = "/var/run/docker.sock";

/**
 * A stopped engine refuses at once. The wait is for an engine that systemd starts at the first
 * request.
 */
const PROBE_TIMEOUT_MS = 15_000;

/** @throws FailedPreconditionError where `docker` was requested and does not respond. */
export async function chooseEngine(
  choice: EngineChoice,
  socketPath: string,
  clock: Clock,
): Promise<EngineKind> {
  if (choice === "process") return "process";
  try {
    await new EngineClient(() => socketPath, clock).versions(PROBE_TIMEOUT_MS);
    return "docker";
  } catch (cause) {
    // A node keeps its engine, so a busy host must not be taken for one without Docker.
    if (choice === "auto") return cause instanceof EngineTimeoutError ? "docker" : "process";
    throw new FailedPreconditionError(
      `no Docker engine answers at ${socketPath}: start it, use another with --engine-socket, or run tasks as plain processes with --engine process`,
      { cause },
    );
  }
}
