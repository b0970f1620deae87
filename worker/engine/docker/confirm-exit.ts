/**
 * A Docker engine that shuts down stops its containers, and still reports their exits on open connections.
 * It accepts no new connection, though, which tells such an exit from a crash.
 */
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { TaskObservation } from "../core/observation.js";

/** @throws EngineUnavailableError the container has exited, and its engine is shutting down */
export async function confirmExit(
  client: EngineClient,
  observation: TaskObservation,
  signal: AbortSignal,
): Promise<TaskObservation> {
  if (observation.kind !== "exited") return observation;
  try {
    await new Promise((resolve, reject) => {
      client
        .open({ path: "/_ping", headers: { Connection: "close" }, signal })
        .on("response", (response) => resolve(response.resume()))
        .on("error", reject)
        .end();
    });
  } catch (cause) {
    signal.throwIfAborted();
    throw client.unreachableError(cause);
  }
  return observation;
}
