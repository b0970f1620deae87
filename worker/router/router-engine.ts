/**
 * An engine whose tasks of the router are connected to this host's `Router`: they get its folder, count
 * as running only once they serve the routes, and hand over when they stop. Other tasks pass unchanged.
 */
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import type { TaskId } from "../../shared/model/ids.js";
import { isRouter, ROUTER_FOLDER } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { TaskObservation } from "../engine/core/observation.js";
import type { Engine, TaskRun } from "../engine/engine.js";
import type { Router } from "./router.js";

const START_LIMIT_MS = 30_000;
const POLL_MS = 100;

export function withRouter(engine: Engine, router: Router, clock: Clock): Engine {
  let found: Promise<Set<TaskId>> | undefined;
  const routers = (): Promise<Set<TaskId>> =>
    (found ??= router.tasks().then((ids) => new Set(ids)));
  const has = async (taskId: TaskId): Promise<boolean> => (await routers()).has(taskId);
  const forget = async (taskId: TaskId): Promise<void> => {
    if ((await routers()).delete(taskId)) await router.remove(taskId);
  };
  return {
    ...(engine.images && { images: engine.images }),
    ...(engine.prober && { prober: engine.prober }),
    ping: (signal) => engine.ping(signal),
    describe: (signal) => engine.describe(signal),
    events: (signal) => engine.events(signal),
    list: async (signal) => [...new Set([...(await engine.list(signal)), ...(await routers())])],
    prepare: async (run, signal) => {
      if (!isRouterTask(run)) return await engine.prepare(run, signal);
      (await routers()).add(run.taskId);
      return await engine.prepare(withFolder(run, await router.prepare(run.taskId)), signal);
    },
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
    release: async (taskId) => {
      await forget(taskId);
      await engine.release?.(taskId);
    },
    remove: async (taskId, signal) => {
      await engine.remove(taskId, signal);
      await forget(taskId);
    },
  };
}

/** Only administrators can give a task the host's network, also under a leader that knows no routes. */
function isRouterTask({ template: { serviceLabels, serviceName, template } }: TaskRun): boolean {
  const isOnHost = template.Networks?.[0]?.Target === "host";
  return isOnHost && isRouter({ Name: serviceName, Labels: serviceLabels });
}

function withFolder(run: TaskRun, Source: string): TaskRun {
  const { template } = run.template;
  const Mounts = [{ Type: "bind" as const, Source, Target: ROUTER_FOLDER }];
  const ContainerSpec = { ...template.ContainerSpec, Mounts };
  return { ...run, template: { ...run.template, template: { ...template, ContainerSpec } } };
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
    const obstacle = await router.obstacleOf(taskId);
    if (obstacle === undefined) break;
    if (clock.nowMs() > deadlineMs)
      throw new TaskRefusedError(`the router does not start: ${obstacle}`);
    await clock.sleep(POLL_MS, signal);
    observed = await engine.observe(taskId, signal);
  }
  return observed;
}
