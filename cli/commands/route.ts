/** `skep route`: the HTTPS addresses of services. */
import { type RouteStatus, shownRouteState } from "../../shared/docker-api/routes.js";
import { printable } from "../../shared/printable-text.js";
import { routerProblems } from "../../shared/rollout/core/route-waits.js";
import { defineCommand, NO_ARGUMENTS, type Subcommand } from "../command.js";
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { toggle } from "../flags/numbers.js";
import { listRoutes, printRouterWarnings } from "../operations/routes.js";
import { compareNaturally, humanDuration } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";
import { maintenanceGroup } from "./route/maintenance.js";
import { retryCommand } from "./route/retry.js";

function viewAt(wallMs: number): ListView<RouteStatus> {
  return {
    fields: {
      URL: { header: "URL", of: ({ URL }) => URL },
      Service: { header: "SERVICE", of: ({ ServiceName }) => ServiceName },
      Target: { header: "TARGET", of: ({ Target }) => Target },
      Tasks: { header: "TASKS", of: ({ Tasks }) => Tasks.length },
      TaskNames: { header: "TASK NAMES", of: ({ Tasks }) => Tasks.join(", ") },
      Certificate: { header: "CERTIFICATE", of: (route) => certificateText(route, wallMs) },
      Issuer: { header: "ISSUER", of: ({ Certificate }) => Certificate.Issuer ?? "" },
      NotAfter: { header: "NOT AFTER", of: ({ Certificate }) => Certificate.NotAfter ?? "" },
      State: { header: "STATE", of: shownRouteState },
      Problems: { header: "PROBLEMS", of: ({ Problems }) => Problems.join("; ") },
    },
    columns: ["URL", "Service", "Target", "Tasks", "Certificate", "State", "Problems"],
  };
}

function certificateText(
  { Certificate: { NotAfter, Source } }: RouteStatus,
  wallMs: number,
): string {
  if (Source === "off") return "off";
  if (NotAfter === undefined) return `${Source}, none yet`;
  const leftMs = Date.parse(NotAfter) - wallMs;
  return `${Source}, ${leftMs > 0 ? `${humanDuration(leftMs).toLowerCase()} left` : "expired"}`;
}

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the routes with their tasks, certificates and problems",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG, quiet: toggle("Only display URLs", { short: "q" }) },
  async run({ client, clock, stderr, stdout }, { flags }) {
    const list = await listRoutes(client);
    const rows = list.Routes.toSorted((a, b) => compareNaturally(a.URL, b.URL));
    const format = flags.format ?? (flags.quiet === true ? "{{.URL}}" : undefined);
    await printList(stdout, viewAt(clock.wallMs()), rows, { format, ids: "with-columns" });
    for (const problem of routerProblems(list)) printLine(stderr, `WARNING: ${printable(problem)}`);
    printRouterWarnings({ stderr }, list);
  },
});

const rootCommand = defineCommand({
  name: "ca",
  summary: "Print the root certificate of the cluster's own CA",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, stdout }) {
    const { LocalRoot: root } = await listRoutes(client);
    if (!root)
      throw new UsageError(
        "the cluster has no CA of its own yet: the CA starts with the first route that has tls=local, or a name such as shop.test",
      );
    printLine(stdout, root.trimEnd());
  },
});

export const ROUTE_COMMANDS: readonly Subcommand[] = [
  rootCommand,
  listCommand,
  maintenanceGroup,
  retryCommand,
];
