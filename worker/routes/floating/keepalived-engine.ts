/** An engine whose tasks of keepalived are connected to this host's `Keepalived`. Other tasks pass unchanged. */
import { isKeepalived, KEEPALIVED_FOLDER } from "../../../shared/model/floating-address.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { TaskObservation } from "../../engine/core/observation.js";
import type { Engine } from "../../engine/engine.js";
import { withFolders } from "../../engine/with-folders.js";
import type { Keepalived } from "./keepalived.js";

export function withKeepalived(engine: Engine, keepalived: Keepalived): Engine {
  const { forget, has, methods } = withFolders(engine, keepalived, {
    matches: isKeepalived,
    mount: { Target: KEEPALIVED_FOLDER, ReadOnly: true },
  });
  const follow = async (taskId: TaskId, observed: TaskObservation): Promise<TaskObservation> => {
    if (observed.kind === "running" && (await has(taskId))) keepalived.adopt(taskId, observed.pid);
    if (observed.kind === "absent" || observed.kind === "exited") await forget(taskId);
    return observed;
  };
  return {
    ...methods,
    start: async (taskId, signal) => await follow(taskId, await engine.start(taskId, signal)),
    observe: async (taskId, signal) => await follow(taskId, await engine.observe(taskId, signal)),
    stop: async (taskId, options, signal) =>
      await follow(taskId, await engine.stop(taskId, options, signal)),
  };
}
