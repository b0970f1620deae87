/** The copies that nodes report. */
import type { NodeDescription } from "../../../../../shared/docker-api/node-spec.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { AGENT_MARKS } from "../../../../../shared/model/settings/marks.js";
import { formatHash, stableHash } from "../../../../../shared/model/stable-hash.js";
import { VOLUME_LINEAGE_LABEL } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import { volumeNameOf } from "./copy-names.js";

/** Agents up to release 0.3.0 report no ids, so their copies get one that is made of node and name. */
const PROVISIONAL = "-provisional";

export interface Report {
  readonly node: Node;
  /** The copy's name in the engine. */
  readonly name: string;
  readonly id: string;
  /** The slot that the copy was created for, or empty. */
  readonly slot: string;
  /** When the copy was made to replace all earlier copies, or 0. */
  readonly restoredMs: number;
}

export function isProvisional(copyId: string): boolean {
  return copyId.endsWith(PROVISIONAL);
}

export function reportOf(node: Node | undefined, name: string): Report | undefined {
  const { RestoredVolumes, VolumeDetails, Volumes = {} } = node?.description ?? {};
  if (node === undefined || !Object.hasOwn(Volumes, name)) return undefined;
  const restoredMs = Date.parse(RestoredVolumes?.[name] ?? "") || 0;
  const id =
    VolumeDetails?.[name]?.ID ?? formatHash(stableHash([node.id, name, restoredMs])) + PROVISIONAL;
  return { node, name, id, slot: Volumes[name] ?? "", restoredMs };
}

/** The store never modifies a description, so each is read once. */
const grouped = new WeakMap<NodeDescription, ReadonlyMap<string, readonly string[]>>();

/** The names of the node's copies, by the names of their volumes. */
export function copyNamesOn(node: Node | undefined): ReadonlyMap<string, readonly string[]> {
  const { description = {} } = node ?? {};
  const known = grouped.get(description);
  if (known !== undefined) return known;
  const names = new Map<string, string[]>();
  for (const copy of Object.keys(description.Volumes ?? {}).sort()) {
    const name = volumeNameOf(copy, description.VolumeDetails?.[copy]?.ID);
    names.getOrInsert(name, []).push(copy);
  }
  grouped.set(description, names);
  return names;
}

/** The entry of a copy that no record has yet. It begins a lineage, unless its disk names one. */
export function copyOfReport(report: Report): VolumeCopy {
  const { id, name, node, restoredMs } = report;
  return {
    id,
    name,
    nodeId: node.id,
    hostname: nodeHostname(node),
    role: "kept",
    ...(restoredMs > 0 && { restoredMs }),
    origin:
      restoredMs > 0
        ? { kind: "archive", atMs: restoredMs }
        : { kind: "found", atMs: node.updatedAtMs },
    lineage: lineageOf(report),
  };
}

function lineageOf({ id, name, node }: Report): string {
  const labelled = node.description?.VolumeDetails?.[name]?.Labels?.[VOLUME_LINEAGE_LABEL];
  if (labelled !== undefined) return labelled;
  // A volume that is created again gets the same provisional id, but must not continue the lineage.
  return isProvisional(id) ? formatHash(stableHash([id, node.updatedAtMs])) : id;
}

/** The options and labels that the copy was created with. Undefined if the node does not report them. */
export function optionsOf({ name, node }: Report): Volume["options"] | undefined {
  const detail = node.description?.VolumeDetails?.[name];
  const marks: readonly string[] = AGENT_MARKS.volume;
  const labels = Object.entries(detail?.Labels ?? {}).filter(([key]) => !marks.includes(key));
  return detail && { driver: detail.Options ?? {}, labels: Object.fromEntries(labels) };
}
