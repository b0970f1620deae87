/** `skep router`: the proxies that serve the routes, and their settings. */
import type {
  AddressJobStatus,
  FloatingAddressStatus,
  RouterStatus,
} from "../../shared/docker-api/routes.js";
import { utcTime } from "../../shared/model/schedule-text.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { type Command, defineCommand, NO_ARGUMENTS } from "../command.js";
import { printLine } from "../context.js";
import { toggle } from "../flags/numbers.js";
import { listRoutes, printRouterWarnings, routerImage } from "../operations/routes.js";
import { unless } from "../optional-answer.js";
import { compareNaturally } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";
import { updateCommand } from "./router/update.js";

const INDENT_SPACES = 4;

const VIEW: ListView<RouterStatus> = {
  fields: {
    ID: { header: "NODE ID", of: ({ NodeID }) => NodeID },
    Hostname: { header: "HOSTNAME", of: ({ Hostname }) => Hostname },
    State: { header: "STATE", of: ({ State }) => State },
    Health: { header: "HEALTH", of: ({ Health = "" }) => Health },
    Addresses: { header: "PUBLIC ADDRESSES", of: ({ Addresses = [] }) => Addresses.join(",") },
    Problem: {
      header: "PROBLEM",
      of: ({ HealthReason, Problem }) => Problem ?? HealthReason ?? "",
    },
  },
  columns: ["ID", "Hostname", "State", "Health", "Addresses", "Problem"],
};

const FLOATING_VIEW: ListView<FloatingAddressStatus> = {
  fields: {},
  columns: [
    { header: "FLOATING ADDRESS", of: ({ Address }) => Address },
    { header: "HOLDER", of: ({ Holders }) => Holders.map(({ Hostname }) => Hostname).join(",") },
    { header: "STATE", of: ({ State }) => State },
    { header: "PROBLEMS", of: ({ Problems }) => Problems.join("; ") },
  ],
};

const JOB_VIEW: ListView<AddressJobStatus> = {
  fields: {},
  columns: [
    { header: "ADDRESS JOB", of: ({ ServiceName }) => ServiceName },
    { header: "STATE", of: ({ State }) => State },
    { header: "LAST APPLIED", of: ({ Applied }) => Applied.join(",") },
    { header: "AT", of: ({ AppliedAt }) => (AppliedAt ? utcTime(Date.parse(AppliedAt)) : "") },
    { header: "PROBLEMS", of: ({ Problems }) => Problems.join("; ") },
  ],
};

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the routers by node, and what address jobs have applied",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG, quiet: toggle("Only display node IDs", { short: "q" }) },
  async run({ client, stderr, stdout }, { flags: { format, quiet } }) {
    const list = await listRoutes(client);
    printRouterWarnings({ stderr }, list);
    const { AddressJobs, FloatingAddresses, Routers } = list;
    const rows = Routers.toSorted((a, b) => compareNaturally(a.Hostname, b.Hostname));
    await printList(stdout, VIEW, rows, { format, ids: quiet === true ? "only" : "with-columns" });
    if (quiet === true || (format ?? "table") !== "table") return;
    if (FloatingAddresses !== undefined) {
      printLine(stdout, "");
      await printList(stdout, FLOATING_VIEW, FloatingAddresses, { format, ids: "with-columns" });
    }
    if (AddressJobs === undefined) return;
    printLine(stdout, "");
    await printList(stdout, JOB_VIEW, AddressJobs, { format, ids: "with-columns" });
  },
});

const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display the settings of the routers, including the defaults",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, stderr, stdout }) {
    const { Spec } = await client.request("GET /swarm");
    const list = await unless("missing", client.request("GET /skep/v1/routes"));
    const settings = { ...routerSettings(Spec), ...(list && { image: routerImage(Spec, list) }) };
    printLine(stdout, JSON.stringify(settings, undefined, INDENT_SPACES));
    printRouterWarnings({ stderr }, list);
  },
});

export const ROUTER_COMMANDS: readonly Command[] = [inspectCommand, listCommand, updateCommand];
