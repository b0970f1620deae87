/**
 * An engine whose tasks of the router are connected to this host's `Router`: they get its folder, count
 * as running only once they serve the routes, and hand over when they stop. Other tasks pass unchanged.
 */
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import { isRouter, ROUTER_FOLDER } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { TaskObservation } from "../engine/core/observation.js";
import type { Engine } from "../engine/engine.js";
import { withFolders } from "../engine/with-folders.js";
import type { Router } from "./router.js";

const START_LIMIT_MS = 30_000;
const POLL_MS = 100;

export function withRouter(engine: Engine, router: Router, clock: Clock): Engine {
  const { forget, has, methods } = withFolders(engine, router, {
    matches: isRouter,
    mount: { Target: ROUTER_FOLDER },
    // This saves part of the CPU time that the log of requests costs. In the spec, it would make an upgrade replace the routers.
    variables: ["GOGC=400"],
  });
  return {
    ...methods,
    start: async (taskId, signal) => {
      if (!(await has(taskId))) return await engine.start(taskId, signal);
      return await startRouter({ engine, router, clock }, taskId, signal);
    },
    observe: async (taskId, signal) => {
      const observed = await engine.observe(taskId, signal);
      if (observed.kind === "running" && (await has(taskId)))
        await router.adopt(taskId, observed.pid);
      if (observed.kind === "absent") await forget(taskId);
      return observed;
    },
    stop: async (taskId, options, signal) => {
      await router.health.beforeStop(taskId, signal);
      return await router.handOver(taskId, () => engine.stop(taskId, options, signal));
    },
  };
}

/** @throws TaskRefusedError */
async function startRouter(
  {
    clock,
    engine,
    router,
  }: { readonly engine: Engine; readonly router: Router; readonly clock: Clock },
  taskId: TaskId,
  signal: AbortSignal,
): Promise<TaskObservation> {
  await router.checkPorts();
  const deadlineMs = clock.nowMs() + START_LIMIT_MS;
  let observed = await engine.start(taskId, signal);
  while (observed.kind === "running") {
    await router.adopt(taskId, observed.pid);
    const problem = await router.whyNotServing(taskId);
    if (problem === undefined) break;
    if (clock.nowMs() > deadlineMs)
      throw new TaskRefusedError(`the router does not start: ${problem}`);
    await clock.sleep(POLL_MS, signal);
    observed = await engine.observe(taskId, signal);
  }
  return observed;
}
