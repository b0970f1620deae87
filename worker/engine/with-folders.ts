/** Gives the tasks of one of the cluster's own services a folder, through which the agent drives them. */
import type { ServiceFrame } from "../../shared/docker-api/service-spec.js";
import type { TaskId } from "../../shared/model/ids.js";
import { delegateTo } from "./delegate.js";
import type { Engine, TaskRun } from "./engine.js";

interface Folders {
  /** Lists the tasks that have a folder, including those of an earlier `skepd`. */
  tasks(): Promise<TaskId[]>;
  /** @returns the folder to mount */
  prepare(taskId: TaskId, signal: AbortSignal): Promise<string>;
  remove(taskId: TaskId): Promise<void>;
}

interface OwnService {
  readonly matches: (frame: Pick<ServiceFrame, "Labels" | "Name">) => boolean;
  readonly mount: { readonly Target: string; readonly ReadOnly?: boolean };
  readonly variables?: readonly string[];
}

interface WithFolders {
  readonly methods: Engine;
  readonly has: (taskId: TaskId) => Promise<boolean>;
  readonly forget: (taskId: TaskId) => Promise<void>;
}

export function withFolders(engine: Engine, folders: Folders, service: OwnService): WithFolders {
  let found: Promise<Set<TaskId>> | undefined;
  const tasks = (): Promise<Set<TaskId>> => (found ??= folders.tasks().then((ids) => new Set(ids)));
  const forget = async (taskId: TaskId): Promise<void> => {
    if ((await tasks()).delete(taskId)) await folders.remove(taskId);
  };
  const methods: Engine = {
    ...delegateTo(engine),
    list: async (signal) => [...new Set([...(await engine.list(signal)), ...(await tasks())])],
    prepare: async (run, signal) => {
      if (!isTaskOf(service, run)) return await engine.prepare(run, signal);
      (await tasks()).add(run.taskId);
      const folder = await folders.prepare(run.taskId, signal);
      return await engine.prepare(completed(run, service, folder), signal);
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
  return { methods, forget, has: async (taskId) => (await tasks()).has(taskId) };
}

/** Only administrators can give a task the host's network, also under a leader of an earlier release. */
function isTaskOf({ matches }: OwnService, run: TaskRun): boolean {
  const { serviceLabels, serviceName, template } = run.template;
  return (
    template.Networks?.[0]?.Target === "host" &&
    matches({ Name: serviceName, Labels: serviceLabels })
  );
}

function completed(run: TaskRun, { mount, variables = [] }: OwnService, folder: string): TaskRun {
  const { template } = run.template;
  const container = {
    ...template.ContainerSpec,
    Env: [...(template.ContainerSpec?.Env ?? []), ...variables],
    Mounts: [
      ...(template.ContainerSpec?.Mounts ?? []),
      { Type: "bind" as const, Source: folder, ...mount },
    ],
  };
  return {
    ...run,
    template: { ...run.template, template: { ...template, ContainerSpec: container } },
  };
}
