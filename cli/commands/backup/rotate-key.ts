/** `skep backup rotate-key`: replaces the key with which nodes open the repository. */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { printLine } from "../../context.js";
import { explainMissingVolumeRoute } from "../../earlier-releases/missing-routes.js";
import { follow, listBackups } from "./follow.js";

const LIMITS = `
The former key no longer opens this repository, but restic's master key has not changed.
Anyone who has used the former key, or has it and an earlier copy of its key file, can still decrypt all backups that they can download, also future ones.
Nodes also get the credentials of the storage: replace those, and run \`skep backup setup\` with the new ones.
Only a new repository has a new master key: see ${docsCommand("backup-details if-a-key-has-leaked")}.`;

export const rotateKeyCommand = defineCommand({
  name: "rotate-key",
  summary: "Replace the key with which nodes open the repository",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run(context) {
    const { client, stdout } = context;
    // A command waits for an election only once the cluster has answered it.
    await listBackups(client);
    const begun = await explainMissingVolumeRoute(
      "rotate the key",
      client.request("POST /skep/v1/backup-repository/rotate-key"),
    );
    await follow(context, CLUSTER_BACKUP, begun);
    // A leader of an earlier release that takes over completes the operation as a plain set-up.
    if ((await listBackups(client)).KeyRotationID !== begun.ID)
      throw new FailedPreconditionError(
        "a manager of an earlier release has taken over, and the former key may still open the repository: upgrade all managers, and run `skep backup rotate-key` again",
      );
    printLine(stdout, LIMITS);
  },
});
