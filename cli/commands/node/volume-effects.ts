/** What happens to the services with local volumes on a node that is drained or removed. */
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError } from "../../errors.js";
import { unless } from "../../optional-answer.js";

/** One sentence per volume; none for a node that the request itself will report as unknown. */
export async function volumeEffects(
  client: Client,
  reference: string,
  change: "drain" | "remove",
): Promise<string[]> {
  try {
    const copies = await client.request("GET /skep/v1/volumes", { query: { all: true } });
    const all = copies.filter(
      ({ Unreachable }) => Unreachable !== "missing" && Unreachable !== "gone",
    );
    if (all.length === 0) return [];
    const { ID } = await client.request("GET /nodes/:id", { id: reference });
    const own = all.filter(({ NodeID, Role }) => NodeID === ID && Role !== "scratch");
    if (change === "drain") return own.flatMap(ofDrain);
    if (own.length === 0) return [];
    const backups = await unless("missing", client.request("GET /skep/v1/backups"));
    const saved = backups?.Volumes.filter(({ LastGoodAt }) => LastGoodAt).map(({ Name }) => Name);
    // Managers of earlier releases send no keys, and no times of backups with the copies.
    const isSaved = ({ Key, LastBackupAt, Name }: ClusterVolume): boolean =>
      Key === undefined ? saved?.includes(Name) === true : LastBackupAt !== undefined;
    return own.flatMap((volume) => (isSaved(volume) ? ofSavedRemoval(volume) : ofRemoval(volume)));
  } catch (error) {
    // A daemon without volumes gives this answer, too.
    if (error instanceof DaemonResponseError && error.code === "not-found") return [];
    throw error;
  }
}

function ofDrain(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name } = volume;
  if (bound.length === 0) return startsEmpty(unbound(volume), volume);
  return [
    `${bound.join(", ")} will stop until ${host} is active again, because volume "${name}" is there. To go on elsewhere: skep volume move --node ${host} --to NODE ${name}`,
    ...startsEmpty(unbound(volume), volume),
  ];
}

function ofRemoval(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name, Slot: slot, Tasks: tasks } = volume;
  if (volume.Role === "kept")
    return [`The cluster loses the kept copy "${name}" on ${host}, unless that host joins again.`];
  if (bound.length + tasks.length > 0 || slot === "")
    return startsEmpty([...bound, ...unbound(volume)], volume);
  return [`The cluster loses volume "${name}" on ${host}, which was created for ${slot}.`];
}

function ofSavedRemoval(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name } = volume;
  if (bound.length === 0) return ofRemoval(volume);
  return [
    `${bound.join(", ")} will lose volume "${name}" on ${host}, and wait for its backup: skep backup restore ${volume.Key ?? name}`,
  ];
}

/** Tasks that move without their volume. Those of global services end with a node's id, and do not move. */
function unbound({
  Bound: bound = [],
  Stopping: isStopping,
  Tasks: tasks,
}: ClusterVolume): string[] {
  return isStopping === true
    ? []
    : tasks.filter((one) => /\.\d+$/.test(one) && !bound.includes(one));
}

function startsEmpty(
  tasks: readonly string[],
  { Anonymous, Hostname, Name }: ClusterVolume,
): string[] {
  if (tasks.length === 0) return [];
  const volume = Anonymous ? `the anonymous volume at ${Anonymous.Target}` : `volume "${Name}"`;
  return [
    `${tasks.join(", ")} will start on another node without the content of ${volume} on ${Hostname}.`,
  ];
}
