/** `skep volume ls`: lists the volumes of all nodes. */
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { compareNaturally } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

const VIEW: ListView<ClusterVolume> = {
  fields: {
    Name: { header: "VOLUME", of: ({ Name }) => Name },
    Node: { header: "NODE", of: ({ Hostname }) => Hostname },
    Slot: { header: "CREATED FOR", of: ({ Slot }) => Slot },
    RestoredAt: { header: "RESTORED", of: ({ RestoredAt = "" }) => RestoredAt },
    Tasks: { header: "USED BY", of: ({ Tasks }) => Tasks.join(", ") },
  },
  columns: ["Name", "Node", "Slot", "Tasks"],
};

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the volumes of all nodes whose content is on one node only",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, stdout }, { flags }) {
    const volumes = await client.request("GET /skep/v1/volumes");
    const rows = volumes.toSorted(
      (a, b) => compareNaturally(a.Name, b.Name) || compareNaturally(a.Hostname, b.Hostname),
    );
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
  },
});
