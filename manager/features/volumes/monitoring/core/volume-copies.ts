/** Volumes that lack a current copy, while a node has a copy that may be their data. Only a user can know if it is. */
import { shellWord } from "../../../../../shared/core/shell-word.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { shortCopyId } from "../../../../../shared/model/volumes/volume-words.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import { moveBeforeRevert } from "../../../../scheduling/volumes/core/lookup/advice.js";
import {
  allVolumes,
  blockingOperationOf,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { usersOf } from "../../../../scheduling/volumes/core/lookup/volume-users.js";
import { keptName } from "../../../../scheduling/volumes/core/model/copy-names.js";
import { slotName } from "../../../../scheduling/volumes/core/model/mounts.js";
import { currentNode } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";

/** How many hosts the cause names. */
const HOSTS_SHOWN = 5;

export function findUndecidedCopies({ view }: Pick<RuleInput, "view">): Finding<"volume.copies">[] {
  return allVolumes(view)
    .map((volume) => findingOf(view, volume))
    .filter((finding) => finding !== undefined);
}

function findingOf(view: StoreView, volume: Volume): Finding<"volume.copies"> | undefined {
  const { key } = volume;
  if (currentNode(view, volume) !== undefined) return undefined;
  const copies = volume.copies.filter((copy) => isUndecided(view, volume, copy));
  const [first] = copies;
  if (first === undefined || blockingOperationOf(view, key) !== undefined) return undefined;
  const users = usersOf(view, volume);
  const [user] = users;
  if (user === undefined) return undefined;

  const hosts = copies.slice(0, HOSTS_SHOWN).map(({ hostname }) => hostname);
  const stacks = users.map(({ service }) => service.frame.Labels?.[STACK_LABEL]);
  // A host chooses the ids of its copies, and users paste remedies into a shell.
  const id = shortCopyId({ CopyID: first.id });
  const choice = `--copy ${/^\w+$/.test(id) ? id : shellWord(id)} ${key}`;
  const move = moveBeforeRevert(view, volume, first);
  return {
    kind: "volume.copies",
    subject: { Type: "volume", Name: key },
    severity: "warning",
    cause: `Volume ${key} has no current copy on any node, and Skep cannot tell whether the copy on ${hosts.join(" or ")} has the data of ${slotName(user)}`,
    remedy:
      `If the copy on ${first.hostname} has that data, run ${move}\`skep volume revert ${choice}\`. ` +
      `If it has the data of another replica, run \`skep volume assign ${choice} SLOT\`, where SLOT is that replica's SERVICE.NUMBER. ` +
      `If no service needs it, run \`skep volume rm ${choice}\`. ` +
      `\`skep volume ls\` shows all copies. See ${docsCommand("volume-details a-copy-whose-owner-is-unknown")}.`,
    stacks: [...new Set(stacks.filter((stack) => stack !== undefined))],
  };
}

/** Whether the copy has never been current, and a user can choose it now. It may have been set aside already. */
function isUndecided(view: StoreView, { name }: Volume, copy: VolumeCopy): boolean {
  if (copy.role !== "kept" || copy.replacedAtMs !== undefined) return false;
  // A restored state also keeps scratch copies, which may be incomplete.
  if (copy.name !== name && copy.name !== keptName(name, copy.id)) return false;
  return view.node(copy.nodeId)?.status.state === "ready";
}
