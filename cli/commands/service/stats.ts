/** `skep service stats`: CPU and memory of services, or of the tasks of some services. */
import type { ClusterUsage } from "../../../shared/docker-api/cluster-usage.js";
import { ANY_ARGUMENTS, defineCommand } from "../../command.js";
import type { CommandContext } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { toggle } from "../../flags/numbers.js";
import { compareNaturally, humanSize } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";
import { writeControls } from "../../printable-output.js";
import {
  type ServiceRow,
  type TaskRow,
  type UsageRows,
  usageRows,
} from "../../top/core/usage-rates.js";

/** The time between the two reports that a rate needs. */
const PERIOD_MS = 1_000;
const CLEAR_SCREEN = "\u001B[H\u001B[J";

type AnyRow = ServiceRow | TaskRow;

const USAGE_FIELDS = {
  CPUPerc: {
    header: "CPU %",
    of: ({ cpuPercent }: AnyRow) => (cpuPercent === undefined ? "--" : `${cpuPercent.toFixed(2)}%`),
  },
  MemUsage: {
    header: "MEM USAGE",
    of: ({ memoryBytes }: AnyRow) => (memoryBytes === undefined ? "--" : humanSize(memoryBytes)),
  },
  Restarts: { header: "RESTARTS", of: ({ restarts }: AnyRow) => restarts },
};

const SERVICES: ListView<ServiceRow> = {
  fields: {
    Name: { header: "NAME", of: ({ name }) => name },
    Running: { header: "RUNNING", of: ({ running, tasks }) => `${running}/${tasks}` },
    ...USAGE_FIELDS,
  },
  columns: ["Name", "Running", "CPUPerc", "MemUsage", "Restarts"],
};

const TASKS: ListView<TaskRow> = {
  fields: {
    Name: { header: "NAME", of: ({ name }) => name },
    Node: { header: "NODE", of: ({ node }) => node },
    State: { header: "STATE", of: ({ state }) => state },
    ...USAGE_FIELDS,
  },
  columns: ["Name", "Node", "State", "CPUPerc", "MemUsage", "Restarts"],
};

export const statsCommand = defineCommand({
  name: "stats",
  summary: "Show CPU and memory of services, or of the tasks of these services",
  synopsis: "[OPTIONS] [SERVICE...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("service"),
  flags: {
    format: LIST_FORMAT_FLAG,
    "no-stream": toggle("Disable streaming stats and only pull the first result"),
  },
  async run(context, { flags, args }) {
    const { client, clock, interrupted, stdout } = context;
    const read = (): Promise<ClusterUsage> => client.request("GET /skep/v1/usage");
    let before = await read();
    const unknown = args.find((name) => !before.Tasks.some(({ Service }) => Service === name));
    if (unknown !== undefined) throw new UsageError(`no tasks of a service ${unknown}`);
    do {
      await clock.sleep(PERIOD_MS, interrupted);
      const now = await read();
      if (stdout.isTerminal && flags["no-stream"] !== true) writeControls(stdout, CLEAR_SCREEN);
      await print(context, usageRows(before, now), args, flags.format);
      before = now;
    } while (flags["no-stream"] !== true);
  },
});

async function print(
  { stdout }: CommandContext,
  { services, tasks }: UsageRows,
  names: readonly string[],
  format: string | undefined,
): Promise<void> {
  const byName = (a: AnyRow, b: AnyRow): number => compareNaturally(a.name, b.name);
  const options = { format, ids: "with-columns" } as const;
  if (names.length === 0) await printList(stdout, SERVICES, services.toSorted(byName), options);
  else {
    const selected = tasks.filter(({ service }) => names.includes(service));
    await printList(stdout, TASKS, selected.toSorted(byName), options);
  }
}
