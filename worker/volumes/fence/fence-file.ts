/** Keeps the state of the fence in `fence.json`. */
import { join } from "node:path";

import { readFileIfExists, replaceFile } from "../../../shared/durable-file.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { decodeStored, encodeStored } from "../../../shared/stored-format.js";
import type { FenceState } from "./core/fence-state.js";
import type { FenceStorage } from "./host-fence.js";

export function fenceFile(folder: string): FenceStorage {
  const path = join(folder, "fence.json");
  return {
    read: async () => {
      const text = await readFileIfExists(path);
      return text === undefined ? undefined : decode(path, text);
    },
    write: (state) => replaceFile(path, encodeStored(state), "durable"),
  };
}

/** A damaged file does not count as empty, because that would lift the fence of tasks that a standby has replaced. */
function decode(path: string, text: string): FenceState {
  try {
    const { copies, inForce, tasks } = decodeStored(path, text) as FenceState;
    return { copies, tasks, inForce };
  } catch (cause) {
    if (cause instanceof FailedPreconditionError) throw cause;
    const remedy = "Reboot the host, which ends its tasks, and then delete the file.";
    throw new FailedPreconditionError(`${path} is damaged. ${remedy}`, { cause });
  }
}
