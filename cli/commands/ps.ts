/** `skep ps`: lists the tasks of the project in this folder. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { boundPorts } from "../../shared/model/bound-ports.js";
import { ONE_OFF_LABEL } from "../../shared/model/one-off.js";
import { nextRunText, utcTime } from "../../shared/model/schedule-text.js";
import { shortName } from "../../shared/model/stack.js";
import { ANY_ARGUMENTS, defineCommand } from "../command.js";
import { printLine } from "../context.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { filterQuery } from "../flags/filter.js";
import { toggle } from "../flags/numbers.js";
import { createNameResolver, IDS_AS_NAMES } from "../output/name-resolver.js";
import { shortTaskName } from "../output/short-task-name.js";
import { printTasks, TASK_LIST_FLAGS } from "../output/task-list.js";
import { deployedStack, selectNamed } from "../stacks/deployed-services.js";
import { PROJECT_FLAGS } from "../stacks/file-flags.js";
import { resolveSelf } from "./node/self.js";

export const psCommand = defineCommand({
  name: "ps",
  summary: "List the tasks of the project in this directory",
  synopsis: "[OPTIONS] [SERVICE...]",
  arguments: ANY_ARGUMENTS,
  completion: PROJECT_SERVICES,
  flags: {
    ...PROJECT_FLAGS,
    ...TASK_LIST_FLAGS,
    all: toggle("Also show the tasks that were replaced", { short: "a" }),
    services: toggle("Only display the names of the services"),
  },
  async run(context, { flags, args }) {
    const { client, clock, stdout } = context;
    const { name: stack, oneOffs, services } = await deployedStack(context, flags);
    const nameOf = (service?: Service): string => shortName(stack, service?.Spec.Name);
    if (flags.services === true) {
      for (const name of selectNamed(stack, services, args).map(nameOf).sort())
        printLine(stdout, name);
      return;
    }
    const named = selectNamed(stack, [...services, ...oneOffs], args);
    const runs = oneOffs.filter(({ Spec: { Labels } }) =>
      named.some(({ Spec }) => Spec.Name === Labels?.[ONE_OFF_LABEL]),
    );
    const byId = new Map([...named, ...runs].map((service) => [service.ID, service]));
    const given = await resolveSelf(client, flags.filter ?? {});
    const filters = filterQuery({ service: [...byId.keys()], ...given });
    const tasks = await client.request("GET /tasks", { query: { filters } });
    const shown: Task[] = [];
    for (const task of flags.all === true ? tasks : currentTasks(tasks)) {
      const owner = byId.get(task.ServiceID ?? "");
      if (owner !== undefined) shown.push(withPorts(task, owner));
    }
    const serviceNameOf = (id: string): Promise<string> => Promise.resolve(nameOf(byId.get(id)));
    const names =
      flags["no-resolve"] === true
        ? IDS_AS_NAMES
        : { ...createNameResolver(client), service: serviceNameOf };
    await printTasks(
      { stdout, names, nameTask: shortTaskName, wallMs: clock.wallMs() },
      shown,
      flags,
    );
    if (flags.quiet === true || flags.format !== undefined || flags.filter !== undefined) return;
    for (const service of named)
      if (service.ScheduleStatus !== undefined)
        printLine(
          stdout,
          `${nameOf(service)} is scheduled: ${nextRunText(service.ScheduleStatus, utcTime)}`,
        );
  },
});

/**
 * Selects the newest task of each slot, and all running tasks. While a slot restarts, the previous
 * task is shown too, because its failure says why.
 */
function currentTasks(tasks: readonly Task[]): Task[] {
  const newestFirst = tasks.toSorted((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt));
  const slots = Map.groupBy(newestFirst, (task) =>
    [task.ServiceID, task.Slot ?? task.NodeID].join(),
  );
  return [...slots.values()].flatMap((all) => {
    // An undone update leaves a task that is newer than the one that the slot keeps.
    const wantedAt = all.findIndex(({ DesiredState }) => DesiredState === "running");
    const slot = all.filter(
      ({ DesiredState }, at) => at >= wantedAt || DesiredState !== "shutdown",
    );
    const isWell = ["running", "complete"].includes(slot[0]?.Status.State ?? "");
    return slot.filter(
      ({ Status: { Err = "", State } }, at) =>
        at === 0 || State === "running" || (at === 1 && !isWell && Err !== ""),
    );
  });
}

/** Compose shows all published ports, and a task knows only those in host mode. */
function withPorts(task: Task, { Endpoint, Spec }: Service): Task {
  const { Status } = task;
  if (Status.State !== "running") return task;
  const inMesh = (Endpoint.Ports ?? [])
    .filter(({ PublishMode }) => PublishMode !== "host")
    .map((port) => ({ ...port, HostAddresses: [...(boundPorts(Spec)(port) ?? ["*"])] }));
  const ports = [...(Status.PortStatus?.Ports ?? []), ...inMesh];
  return { ...task, Status: { ...Status, PortStatus: { Ports: ports } } };
}
