/** `skep registry ls`: lists the registries that the cluster is logged in to. */
import type { RegistryLogin } from "../../../shared/docker-api/registry.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { compareNaturally, ellipsis, humanDuration } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

/** Keeps a row on one line of most terminals. */
const SERVICES_WIDTH = 40;

interface LoginRow extends RegistryLogin {
  readonly ageMs: number;
}

const VIEW: ListView<LoginRow> = {
  fields: {
    Server: { header: "SERVER", of: ({ Server }) => Server },
    Username: { header: "USERNAME", of: ({ Username }) => Username },
    UpdatedAt: { header: "UPDATED AT", of: ({ UpdatedAt }) => UpdatedAt },
    Services: { header: "USED BY", of: ({ Services }) => Services.join(", ") },
  },
  columns: [
    "Server",
    "Username",
    { header: "UPDATED", of: ({ ageMs }) => `${humanDuration(ageMs)} ago` },
    {
      header: "USED BY",
      of: ({ Services }) => ellipsis(Services.join(", "), SERVICES_WIDTH),
    },
  ],
};

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the registries that the cluster is logged in to",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, clock, stdout }, { flags }) {
    const logins = await client.request("GET /skep/v1/registries");
    const rows = logins
      .map((login) => ({ ...login, ageMs: clock.wallMs() - Date.parse(login.UpdatedAt) }))
      .toSorted((a, b) => compareNaturally(a.Server, b.Server));
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
  },
});
