/** Looks at the paths of the host through the engine, which sees them as it would for a task. */
import type { MountSettings } from "dockerode";

import { dockerodeOf } from "../../shared/engine/dockerode-modem.js";
import { EngineResponseError } from "../../shared/engine/engine-client.js";
import { FailedPreconditionError, NotFoundError } from "../../shared/errors/cluster-error.js";
import { containsPath } from "../../shared/model/volumes/host-directories.js";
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

/** @throws FailedPreconditionError if a running container writes to the directory, or to one inside it */
export async function checkUnwritten(
  engine: VolumeEngine,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const containers = await dockerodeOf(engine.client, signal).listContainers();
  const writer = containers.find(({ Mounts }) =>
    Mounts.some(({ RW, Source, Type }) => Type === "bind" && RW && containsPath(path, Source)),
  );
  if (writer === undefined) return;
  const name = writer.Names[0]?.replace(/^\//, "") ?? writer.Id;
  throw new FailedPreconditionError(`container ${name} still writes to ${path}`);
}
