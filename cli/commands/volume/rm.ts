/** `skep volume rm VOLUME`: removes a volume with its content. */
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { namesOf } from "../../flags/completion-sources.js";
import { NODE_FLAG } from "./volume-arguments.js";

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove a volume that no container uses, with its content",
  synopsis: "[OPTIONS] VOLUME",
  arguments: ONE_ARGUMENT,
  completion: namesOf("volume"),
  flags: NODE_FLAG,
  async run({ client, stdout }, { flags, args: [name = ""] }) {
    await client.request("DELETE /skep/v1/volumes/:id", { id: name, query: { node: flags.node } });
    printLine(stdout, name);
  },
});
