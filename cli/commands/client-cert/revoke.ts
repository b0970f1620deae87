/** `skep client-cert revoke`: ends the access of clients, on open connections too. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { forEachReference } from "../../operations/for-each.js";

export const revokeCommand = defineCommand({
  name: "revoke",
  aliases: ["rm"],
  summary: "Revoke all certificates of a name, or one by its ID",
  synopsis: "NAME|ID [NAME|ID...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: {},
  async run({ client, stdout }, { args }) {
    await forEachReference(args, async (reference) => {
      await client.request("DELETE /skep/v1/client-certs/:id", { id: reference });
      printLine(stdout, reference);
    });
  },
});
