/** Looks at the paths of the host through the engine, which sees them as it would for a task. */
import type { MountSettings } from "dockerode";

import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { EngineResponseError } from "../../shared/engine/engine-client.js";
import { FailedPreconditionError, NotFoundError } from "../../shared/errors/cluster-error.js";
import { pathsOverlap } from "../../shared/model/volumes/host-directories.js";
import type { VolumeEngine } from "./volume-engine.js";

export function directoryMount(Source: string, Target: string): MountSettings {
  return { Type: "bind", Source, Target, ReadOnly: true };
}

/** @throws NotFoundError if the host lacks the path */
export async function findPath(
  engine: VolumeEngine,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const config = {
    Cmd: ["never started"],
    HostConfig: { Mounts: [directoryMount(path, "/path")] },
  };
  try {
    const helper = await engine.createHelper(config, signal);
    await helper.remove();
  } catch (error) {
    if (error instanceof EngineResponseError && /source path does not exist/.test(error.message))
      throw new NotFoundError("path", path);
    throw error;
  }
}

/**
 * Makes sure that no container writes to the directory.
 * @param before the result of an earlier call. A container that has started and ended since then counts too.
 * @returns the ids of the ended containers that could write there
 * @throws FailedPreconditionError
 */
export async function checkUnwritten(
  engine: VolumeEngine,
  path: string,
  before: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<string[]> {
  const containers = await dockerodeOf(engine.client, signal).listContainers({ all: true });
  const writers = containers
    .filter(({ State }) => State !== "created")
    .filter(({ Mounts }) =>
      Mounts.some(({ RW, Source, Type }) => Type === "bind" && RW && pathsOverlap(path, Source)),
    );
  const writer = writers.find(
    ({ Id, State }) => State !== "exited" || before?.includes(Id) === false,
  );
  if (writer === undefined) return writers.map(({ Id }) => Id);
  const name = writer.Names[0]?.replace(/^\//, "") ?? writer.Id;
  throw new FailedPreconditionError(`container ${name} writes to ${path}`);
}
