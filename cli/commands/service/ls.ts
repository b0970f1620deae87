/** `skep service ls`: lists services with running and desired tasks and published ports. */
import type { ScheduleStatus, Service } from "../../../shared/docker-api/service-spec.js";
import { boundPorts } from "../../../shared/model/bound-ports.js";
import { publishedPorts } from "../../../shared/model/port-ranges.js";
import { lastRun, nextRunText, runDuration, utcTime } from "../../../shared/model/schedule-text.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import type { CommandContext } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { CLI_FEATURES } from "../../features/features.js";
import { filter, filterQuery } from "../../flags/filter.js";
import type { FlagSet } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { compareNaturally, shortId, shortImage } from "../../output/human.js";
import { LIST_FORMAT_FLAG, type ListOptions, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

interface ListedService extends Service {
  /** What a feature says about its number of replicas. */
  readonly note: string | undefined;
}

const VIEW: ListView<ListedService> = {
  fields: {
    ID: { header: "ID", of: ({ ID: id }) => shortId(id) },
    Name: { header: "NAME", of: ({ Spec: spec }) => spec.Name ?? "" },
    Mode: { header: "MODE", of: modeOf },
    Replicas: { header: "REPLICAS", of: replicasOf },
    Image: {
      header: "IMAGE",
      of: ({ Spec: spec }) => shortImage(spec.TaskTemplate?.ContainerSpec?.Image ?? ""),
    },
    Ports: {
      header: "PORTS",
      of: ({ Endpoint: endpoint, Spec: spec }) =>
        publishedPorts(endpoint.Ports ?? [], boundPorts(spec)),
    },
  },
  columns: ["ID", "Name", "Mode", "Replicas", "Image", "Ports"],
};

export const SERVICE_LIST_FLAGS = {
  filter: filter(),
  format: LIST_FORMAT_FLAG,
  quiet: toggle("Only display IDs", { short: "q" }),
} satisfies FlagSet;

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List services",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: SERVICE_LIST_FLAGS,
  async run(context, { flags }) {
    const ids = flags.quiet === true ? "only" : "with-columns";
    const query = {
      filters: filterQuery(flags.filter ?? {}),
      status: ids === "only" ? undefined : true,
    };
    const services = await context.client.request("GET /services", { query });
    await printServices(context, services, { format: flags.format, ids });
  },
});

export async function printServices(
  { client, stdout }: Pick<CommandContext, "client" | "stdout">,
  services: readonly Service[],
  options: ListOptions,
): Promise<void> {
  const notes = options.ids === "only" ? undefined : await readReplicaNotes(client, services);
  const rows = services
    .map((service) => ({ ...service, note: notes?.get(service.ID) }))
    .sort((a, b) => compareNaturally(a.Spec.Name ?? "", b.Spec.Name ?? ""));
  await printList(stdout, VIEW, rows, options);
}

async function readReplicaNotes(
  client: Client,
  services: readonly Service[],
): Promise<ReadonlyMap<string, string>> {
  const notes = await Promise.all(
    CLI_FEATURES.flatMap((feature) => feature.readReplicaNotes?.(client, services) ?? []),
  );
  return new Map(notes.flatMap((byService) => [...byService]));
}

function modeOf({ Spec: { Mode: mode = {} } }: Service): string {
  if (mode.Global !== undefined) return "global";
  if (mode.ReplicatedJob !== undefined) return "replicated job";
  if (mode.GlobalJob !== undefined) return "global job";
  return mode.Replicated === undefined ? "" : "replicated";
}

function replicasOf(service: ListedService): string {
  const {
    Spec: spec,
    ScheduleStatus: schedule,
    ServiceStatus: status,
    UpdateStatus: update,
  } = service;
  const {
    RunningTasks: running = 0,
    DesiredTasks: desired = 0,
    CompletedTasks: completed = 0,
  } = status ?? {};
  const { ReplicatedJob: job, GlobalJob: globalJob, Replicated: replicated } = spec.Mode ?? {};
  const ratio = `${running}/${desired}`;
  if (schedule !== undefined) return `${ratio} (${scheduleSummary(schedule)})`;
  if (job !== undefined) return `${ratio} (${completed}/${job.TotalCompletions ?? 0} completed)`;
  // For a global job, desired tasks are those not yet completed: the total is the sum of both.
  if (globalJob !== undefined) return `${ratio} (${completed}/${desired + completed} completed)`;
  if (completed > 0) return `${ratio} (ran once)`;
  const canaries = update?.Canaries;
  if (canaries !== undefined)
    return `${ratio} (holds at ${canaries} ${canaries === 1 ? "canary" : "canaries"})`;
  if (service.note !== undefined) return `${ratio} (${service.note})`;
  const maxPerNode = spec.TaskTemplate?.Placement?.MaxReplicas ?? 0;
  return replicated !== undefined && maxPerNode > 0
    ? `${ratio} (max ${maxPerNode} per node)`
    : ratio;
}

function scheduleSummary(schedule: ScheduleStatus): string {
  const next = nextRunText(schedule, utcTime);
  const last = lastRun(schedule);
  if (last === undefined) return next;
  return `${last.State === "running" ? "running" : `${last.State} in ${runDuration(last)}`}, ${next}`;
}
