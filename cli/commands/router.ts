/** `skep router`: the proxies that serve the routes, and their settings. */
import type { RouterStatus } from "../../shared/docker-api/routes.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { type Command, defineCommand, NO_ARGUMENTS } from "../command.js";
import { printLine } from "../context.js";
import { toggle } from "../flags/numbers.js";
import { listRoutes } from "../operations/routes.js";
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
    Problem: { header: "PROBLEM", of: ({ Problem }) => Problem ?? "" },
  },
  columns: ["ID", "Hostname", "State", "Problem"],
};

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the routers by node",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG, quiet: toggle("Only display node IDs", { short: "q" }) },
  async run({ client, stdout }, { flags: { format, quiet } }) {
    const { Routers } = await listRoutes(client);
    const rows = Routers.toSorted((a, b) => compareNaturally(a.Hostname, b.Hostname));
    await printList(stdout, VIEW, rows, { format, ids: quiet === true ? "only" : "with-columns" });
  },
});

const inspectCommand = defineCommand({
  name: "inspect",
  summary: "Display the settings of the routers, including the defaults",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, stdout }) {
    const { Spec } = await client.request("GET /swarm");
    printLine(stdout, JSON.stringify(routerSettings(Spec), undefined, INDENT_SPACES));
  },
});

export const ROUTER_COMMANDS: readonly Command[] = [inspectCommand, listCommand, updateCommand];
