/** `skep volume ls`: lists the copies of all volumes. */
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import { standbySummary, standbyTrouble } from "../../../shared/model/standby/standby-words.js";
import { copyOrigin, copyState, shortCopyId } from "../../../shared/model/volumes/volume-words.js";
import { printable } from "../../../shared/printable-text.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { printLine } from "../../context.js";
import { compareNaturally, humanDuration } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the current and kept copies of the volumes of all nodes, with their standbys",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run({ client, clock, stderr, stdout }, { flags }) {
    const volumes = await client.request("GET /skep/v1/volumes", {
      query: { all: true, ages: true },
    });
    const rows = volumes.toSorted(
      (a, b) => compareNaturally(a.Name, b.Name) || compareNaturally(a.Hostname, b.Hostname),
    );
    await printList(stdout, copiesAt(clock.wallMs(), rows), rows, {
      format: flags.format,
      ids: "with-columns",
    });
    // The reasons are too long for the table.
    for (const { Key, Standby } of flags.format === undefined ? rows : []) {
      const trouble = Standby && standbyTrouble(Standby);
      if (trouble !== undefined) printLine(stderr, printable(`Volume ${Key ?? ""} ${trouble}.`));
    }
  },
});

function copiesAt(wallMs: number, rows: readonly ClusterVolume[]): ListView<ClusterVolume> {
  const age = (time: string): string => humanDuration(wallMs - Date.parse(time)).toLowerCase();
  const originOf = (copy: ClusterVolume): string => {
    const { Anonymous, Origin, Role } = copy;
    if (Origin === undefined) return "";
    if (Anonymous === undefined) return `${copyOrigin(Origin, copy)} ${age(Origin.At)} ago`;
    const origin = `anonymous at ${Anonymous.Target}, created ${age(Origin.At)} ago`;
    return Role === "kept" ? `${origin}, last used ${age(Anonymous.UsedAt)} ago` : origin;
  };
  return {
    fields: {
      Name: { header: "VOLUME", of: ({ Name }) => Name },
      Key: { header: "KEY", of: ({ Name, Key = Name }) => Key },
      Node: { header: "NODE", of: ({ Hostname }) => Hostname },
      Slot: { header: "CREATED FOR", of: ({ Slot }) => Slot },
      RestoredAt: { header: "RESTORED", of: ({ RestoredAt = "" }) => RestoredAt },
      ReplacedAt: { header: "REPLACED", of: ({ ReplacedAt = "" }) => ReplacedAt },
      Tasks: { header: "USED BY", of: ({ Tasks }) => Tasks.join(", ") },
      Group: { header: "GROUP", of: ({ Group = [] }) => Group.join(", ") },
      Copy: { header: "COPY", of: shortCopyId },
      State: { header: "STATE", of: copyState },
      Origin: { header: "ORIGIN", of: originOf },
      Standby: { header: "STANDBY", of: ({ Standby }) => (Standby ? standbySummary(Standby) : "") },
    },
    columns: [
      "Name",
      "Node",
      "Slot",
      "Tasks",
      "Copy",
      "State",
      "Origin",
      ...(rows.some(({ Standby }) => Standby) ? ["Standby"] : []),
    ],
  };
}
