/** `skep service history`: the revisions of a service, their authors and changes. */
import type { ServiceRevision } from "../../../shared/docker-api/service-history.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { namesOf } from "../../flags/completion-sources.js";
import { inspectService } from "../../operations/apply-update.js";
import { historyPage } from "../../output/history-page.js";

export const historyCommand = defineCommand({
  name: "history",
  summary: "Show the revisions of a service, and the changes between them",
  synopsis: "SERVICE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("service"),
  flags: {},
  async run({ client, stdout, clock }, { args }) {
    const [reference = ""] = args;
    const { ID: id } = await inspectService(client, reference);
    const path = `/skep/v1/services/${id}/history`;
    const revisions = await client.call<ServiceRevision[]>("GET", path);
    stdout.write(historyPage(revisions, clock.wallMs()));
  },
});
