/** An engine whose tasks of keepalived are connected to this host's `Keepalived`. Other tasks pass unchanged. */
import { isKeepalived, KEEPALIVED_FOLDER } from "../../shared/model/floating-address.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { TaskObservation } from "../engine/core/observation.js";
import type { Engine, TaskRun } from "../engine/engine.js";
import type { Keepalived } from "./keepalived.js";

export function withKeepalived(engine: Engine, keepalived: Keepalived): Engine {
  let found: Promise<Set<TaskId>> | undefined;
  const tasks = (): Promise<Set<TaskId>> =>
    (found ??= keepalived.tasks().then((ids) => new Set(ids)));
  const forget = async (taskId: TaskId): Promise<void> => {
    if ((await tasks()).delete(taskId)) await keepalived.remove(taskId);
  };
  const follow = async (taskId: TaskId, observed: TaskObservation): Promise<TaskObservation> => {
    if (observed.kind === "running" && (await tasks()).has(taskId))
      keepalived.adopt(taskId, observed.pid);
    if (observed.kind === "absent" || observed.kind === "exited") await forget(taskId);
    return observed;
  };
  return {
    ...(engine.images && { images: engine.images }),
    ...(engine.prober && { prober: engine.prober }),
    ping: (signal) => engine.ping(signal),
    describe: (signal) => engine.describe(signal),
    events: (signal) => engine.events(signal),
    list: async (signal) => [...new Set([...(await engine.list(signal)), ...(await tasks())])],
    prepare: async (run, signal) => {
      if (!isKeepalivedTask(run)) return await engine.prepare(run, signal);
      (await tasks()).add(run.taskId);
      return await engine.prepare(
        withFolder(run, await keepalived.prepare(run.taskId, signal)),
        signal,
      );
    },
    start: async (taskId, signal) => await follow(taskId, await engine.start(taskId, signal)),
    observe: async (taskId, signal) => await follow(taskId, await engine.observe(taskId, signal)),
    stop: async (taskId, options, signal) =>
      await follow(taskId, await engine.stop(taskId, options, signal)),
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

/** Only administrators can give a task the host's network, also under a leader of an earlier release. */
function isKeepalivedTask({
  template: { serviceLabels, serviceName, template },
}: TaskRun): boolean {
  const isOnHost = template.Networks?.[0]?.Target === "host";
  return isOnHost && isKeepalived({ Name: serviceName, Labels: serviceLabels });
}

function withFolder(run: TaskRun, Source: string): TaskRun {
  const { template } = run.template;
  const folder = { Type: "bind" as const, Source, Target: KEEPALIVED_FOLDER, ReadOnly: true };
  const Mounts = [...(template.ContainerSpec?.Mounts ?? []), folder];
  const ContainerSpec = { ...template.ContainerSpec, Mounts };
  return { ...run, template: { ...run.template, template: { ...template, ContainerSpec } } };
}
