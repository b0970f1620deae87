/** What happens to the services with data on a node that is drained or removed. */
import { describeHostData, type HostData } from "../../../shared/docker-api/host-data.js";
import type { PlannedMove } from "../../../shared/docker-api/maintenance.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";
import type { Client } from "../../daemon/client.js";
import { DaemonResponseError } from "../../errors.js";
import { unless } from "../../optional-answer.js";

/**
 * Returns a sentence for each volume, and for each service with directories or anonymous volumes there. An
 * unknown node gives none: the request itself reports it.
 */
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
    const hostData = (await unless("missing", client.request("GET /skep/v1/host-data"))) ?? [];
    if (all.length + hostData.length === 0) return [];
    const { Description, ID } = await client.request("GET /nodes/:id", { id: reference });
    const own = all.filter(({ NodeID, Role }) => NodeID === ID && Role !== "scratch");
    const tied = hostData.filter(({ NodeID }) => NodeID === ID);
    const waits = tied.flatMap((data) => waitEffects(data, Description.Hostname ?? ID, change));
    if (change === "drain") {
      const waiting = new Set([
        ...tied.flatMap(({ Slots }) => Slots),
        ...own.flatMap(({ Bound = [] }) => Bound),
      ]);
      const switches = await plannedSwitches(client, ID, own);
      const switched = switches.flatMap(({ Keys }) => Keys);
      const moving = own
        .filter(({ Anonymous, Slot }) => !Anonymous || !waiting.has(Slot))
        .filter(({ Key = "" }) => !switched.includes(Key));
      const moves = switches.map(
        ({ Keys, To }) => `The volume ${Keys.join(" with ")} moves to ${To}, and its tasks follow.`,
      );
      return [...waits, ...moves, ...moving.flatMap(drainEffects)];
    }
    if (own.length === 0) return waits;
    const backups = await unless("missing", client.request("GET /skep/v1/backups"));
    const saved = backups?.Volumes.filter(({ LastGoodAt }) => LastGoodAt).map(({ Name }) => Name);
    // Managers of earlier releases send no keys, and no times of backups with the copies.
    const isSaved = ({ Key, LastBackupAt, Name }: ClusterVolume): boolean =>
      Key === undefined ? saved?.includes(Name) === true : LastBackupAt !== undefined;
    const losses = own.flatMap(
      (volume) =>
        removalEffectsWithStandby(volume) ??
        (isSaved(volume) ? removalEffectsWithBackup(volume) : removalEffects(volume)),
    );
    return [...waits, ...losses];
  } catch (error) {
    // A daemon without volumes gives this answer, too.
    if (error instanceof DaemonResponseError && error.code === "not-found") return [];
    throw error;
  }
}

/** A plan is costly, so it is read only if a volume may have a standby. Each such volume has the outlook of a recovery. */
async function plannedSwitches(
  client: Client,
  nodeId: string,
  own: readonly ClusterVolume[],
): Promise<readonly PlannedMove[]> {
  if (own.every(({ Recovery }) => Recovery === undefined)) return [];
  const body = { Nodes: [nodeId] };
  const plan = await unless("unknown-route", client.request("POST /skep/v1/drain/plan", { body }));
  return plan?.Switches ?? [];
}

/** The removal of a node gives its anonymous volumes up, so only directories still hold a task afterwards. */
function waitEffects(data: HostData, host: string, change: "drain" | "remove"): string[] {
  if (data.Unused) {
    const files = `the files of ${data.Slots.join(", ")} in ${describeHostData(data)} on ${host}`;
    return change === "drain" ? [] : [`The cluster loses ${files}; ${data.Remedy}.`];
  }
  if (change === "remove" && data.Directories.length === 0) return [];
  const fate = change === "drain" ? `will stop until ${host} is active again` : "will wait";
  return [
    `${data.Slots.join(", ")} ${fate}, because ${host} has the data in ${describeHostData(data)}; ${data.Remedy}.`,
  ];
}

function drainEffects(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name } = volume;
  if (bound.length === 0) return startsEmpty(unbound(volume), volume);
  const standby = standbyHost(volume);
  if (standby !== undefined)
    return [
      `${bound.join(", ")} will stop briefly, while volume "${name}" moves to its standby on ${standby}.`,
    ];
  return [
    `${bound.join(", ")} will stop until ${host} is active again, because volume "${name}" is there. To go on elsewhere: skep volume move --node ${host} --to NODE ${name}`,
    ...startsEmpty(unbound(volume), volume),
  ];
}

function removalEffects(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name, Slot: slot, Tasks: tasks } = volume;
  if (volume.Role === "kept")
    return [`The cluster loses the kept copy "${name}" on ${host}, unless that host joins again.`];
  if (bound.length + tasks.length > 0 || slot === "")
    return startsEmpty([...bound, ...unbound(volume)], volume);
  return [`The cluster loses volume "${name}" on ${host}, which was created for ${slot}.`];
}

function removalEffectsWithStandby(volume: ClusterVolume): string[] | undefined {
  const { Hostname: host, Key = "", Name: name, Standby } = volume;
  const standby = standbyHost(volume);
  if (standby === undefined || Standby?.State === "copying") return undefined;
  const fate =
    Standby?.State === "late"
      ? `is late, and may have to be started with: skep volume revert --standby ${Key}`
      : "takes over, without the last seconds of writes.";
  return [`The cluster loses volume "${name}" on ${host}. Its standby on ${standby} ${fate}`];
}

/** Undefined unless the volume has a standby on which its services can start. */
function standbyHost({ Standby }: ClusterVolume): string | undefined {
  return Standby?.Obstacle === undefined ? Standby?.Hostname : undefined;
}

function removalEffectsWithBackup(volume: ClusterVolume): string[] {
  const { Bound: bound = [], Hostname: host, Name: name } = volume;
  if (bound.length === 0) return removalEffects(volume);
  return [
    `${bound.join(", ")} will lose volume "${name}" on ${host}, and wait for its backup: skep backup restore ${volume.Key ?? name}`,
  ];
}

/**
 * Names the tasks that move without their volume. The tasks of global services, whose names end
 * with a node's id, do not move.
 */
function unbound({
  Bound: bound = [],
  Stopping: isStopping,
  Tasks: tasks,
}: ClusterVolume): string[] {
  return isStopping === true
    ? []
    : tasks.filter((task) => /\.\d+$/.test(task) && !bound.includes(task));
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
