/** `skep registry logout`: removes a registry's credential from the cluster. */
import { registryHost } from "../../../shared/model/registry-host.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";

export const logoutCommand = defineCommand({
  name: "logout",
  summary: "Log the cluster out from an image registry",
  synopsis: "SERVER",
  arguments: ONE_ARGUMENT,
  completion: namesOf("registry"),
  flags: {},
  async run({ client, stdout }, { args }) {
    const server = registryHost(args[0] ?? "");
    await client.request("DELETE /skep/v1/registries/:id", { id: server });
    printLine(stdout, `Removed the login to ${server}`);
  },
});
