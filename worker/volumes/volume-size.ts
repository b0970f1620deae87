/** Measures the space that a volume takes on its disk. Holes do not count, and hard links count once. */
import { KIB } from "../../shared/core/bytes.js";
import { FailedPreconditionError, NotFoundError } from "../../shared/errors/cluster-error.js";
import { runScript } from "./host-script.js";
import { type VolumeEngine, volumeMount } from "./volume-engine.js";

const FOLDER = "/volume";

export async function volumeSize(
  engine: VolumeEngine,
  name: string,
  signal: AbortSignal,
): Promise<number> {
  if ((await engine.inspect(name, signal)) === undefined) throw new NotFoundError("volume", name);
  let size: string | undefined;
  const onLine = (line: string): void => {
    size ??= /^\d+/.exec(line)?.[0];
  };
  const access = { Mounts: [volumeMount(name, FOLDER, "read")] };
  // Files that vanish meanwhile make du fail, but it still prints the sum.
  const { errors } = await runScript(
    engine,
    { text: `du -sk ${FOLDER}`, args: [], access, onLine },
    signal,
  );
  if (size === undefined)
    throw new FailedPreconditionError(`failed to measure volume ${name}: ${errors.trim()}`);
  return Number(size) * KIB;
}
