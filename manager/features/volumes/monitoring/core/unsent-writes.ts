/** Finds the copies of former primaries that have returned. Each may have writes that its standby lacked. */
import { Multimap } from "../../../../../shared/core/multimap.js";
import { shellWord } from "../../../../../shared/core/shell-word.js";
import { formatUtc } from "../../../../../shared/model/timestamp.js";
import { someOf } from "../../../../../shared/model/verdict.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import { revertCommand } from "../../../../scheduling/volumes/core/lookup/advice.js";
import { allVolumes, nodeOfCopy } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { setOf } from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import type { StoreView } from "../../../../store/core/view.js";
import { groupOf } from "../../records/core/volume-group.js";

interface Returned {
  readonly volume: Volume;
  readonly copy: VolumeCopy;
}

/** The copies that one takeover has left. */
type Takeover = readonly Returned[];

/** The takeovers of a volume share one finding. Its subject is a copy of the last one, so each takeover is reported. */
export function findUnsentWrites({ view }: Pick<RuleInput, "view">): Finding<"standby.unsent">[] {
  const takeovers = new Multimap<Returned>();
  for (const volume of allVolumes(view))
    for (const copy of volume.copies.filter((kept) => hasReturned(view, kept)))
      takeovers.add(`${copy.nodeId} ${copy.replacedAtMs ?? 0}`, { volume, copy });
  const lastFirst = [...takeovers.keys()]
    .map((key) => takeovers.get(key))
    .sort((a, b) => replacedAtMs(b) - replacedAtMs(a));
  const earlierOf = new Map<Takeover, Returned[]>();
  for (const takeover of lastFirst) {
    const last = [...earlierOf.keys()].find((later) => shareVolume(later, takeover));
    if (last === undefined) earlierOf.set(takeover, []);
    else earlierOf.get(last)?.push(...takeover);
  }
  return [...earlierOf].flatMap(([last, earlier]) => findingOf(view, last, earlier));
}

function replacedAtMs([first]: Takeover): number {
  return first?.copy.replacedAtMs ?? 0;
}

function shareVolume(a: Takeover, b: Takeover): boolean {
  return a.some(({ volume }) => b.some((other) => other.volume.key === volume.key));
}

/** A host chooses the ids of its copies, and users paste remedies into a shell. */
function asArgument(name: string): string {
  return /^[\w.-]+$/.test(name) ? name : shellWord(name);
}

/** The remedy needs the name that the copy gets when it is set aside. */
function hasReturned(view: StoreView, copy: VolumeCopy): boolean {
  if (copy.role !== "kept" || copy.unsentSinceMs === undefined) return false;
  return copy.renameTo === undefined && nodeOfCopy(view, copy)?.status.state === "ready";
}

function findingOf(
  view: StoreView,
  all: Takeover,
  earlier: readonly Returned[],
): Finding<"standby.unsent">[] {
  const [first] = all;
  if (first === undefined) return [];
  const { hostname, name, unsentSinceMs = 0 } = first.copy;
  const keys = all.map(({ volume }) => volume.key);
  const names = all.map(({ copy }) => asArgument(copy.name));
  const copies = all.length === 1 ? "copy" : "copies";
  // A revert takes the rest of the volume's set and group along.
  const firstRevertedWith = ({ key }: Volume): string | undefined =>
    [...setOf(view, key), ...groupOf(view, key)].find((other) => keys.includes(other.key))?.key;
  const reverts = all
    .filter(({ volume }) => firstRevertedWith(volume) === volume.key)
    .map(({ copy, volume }) => revertCommand(view, volume, copy));
  const backups = all.map(({ copy, volume }) => {
    const file = asArgument(`kept-${volume.name}.tar`);
    return `\`skep volume backup ${asArgument(copy.name)} ${file}\``;
  });
  const ofEarlier = describeEarlier(earlier);
  return [
    {
      kind: "standby.unsent",
      subject: { Type: "volume", Name: name },
      severity: "warning",
      cause: `Host ${hostname} has returned after a standby took over ${someOf(keys)}. What it wrote after ${formatUtc(unsentSinceMs)} is only in the kept ${copies} ${someOf(names)}${ofEarlier.cause}`,
      remedy:
        `To look at the files, run ${backups.join(" and ")}. ` +
        `If you need nothing of them, run \`skep volume rm ${names.join(" ")}\`. ` +
        `To return to them, and set aside all that was written since the failover, run ${reverts.join(" and ")}.${ofEarlier.remedy}`,
      stacks: [...new Set(all.map(({ volume }) => volume.standby?.stack ?? ""))].filter(Boolean),
    },
  ];
}

/** Both texts begin with their separator. */
function describeEarlier(earlier: readonly Returned[]): Pick<Finding, "cause" | "remedy"> {
  if (earlier.length === 0) return { cause: "", remedy: "" };
  const names = earlier.map(({ copy }) => asArgument(copy.name));
  return {
    cause: `. Earlier failovers have left such writes in ${someOf(names)}`,
    remedy: ` If you need nothing of the earlier copies, which you can look at in the same way, run \`skep volume rm ${names.join(" ")}\`.`,
  };
}
