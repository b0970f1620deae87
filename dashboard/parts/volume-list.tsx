/** The volumes of the cluster, or of one service, with their copies. Without any it shows nothing. */
import type { VNode } from "preact";

import type { ClusterVolume, VolumeStatus } from "../../shared/docker-api/volume.js";
import { standbySummary } from "../../shared/model/standby/standby-words.js";
import { copyOrigin, copyState, shortCopyId } from "../../shared/model/volumes/volume-words.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatAge, formatBytes } from "./format.js";
import { ErrorNotice, Status } from "./status.js";
import { Table } from "./table.js";

const PERIOD_MS = 5_000;
/** The values of these policy options are commands, which are too long for a table. */
const COMMANDS = ["check", "dump", "load"];
const STANDBY_TONES = {
  none: "bad",
  preparing: "busy",
  copying: "busy",
  current: "good",
  late: "bad",
  "taking-over": "busy",
} as const;

export function Volumes({ service }: { readonly service?: string }): VNode | null {
  const { error, value } = usePolled(jsonOf("GET /skep/v1/volume-status"), PERIOD_MS);
  const rows = value?.filter(
    ({ Slots }) => service === undefined || Slots.some((slot) => slot.startsWith(`${service}.`)),
  );
  if (!rows?.length) return null;
  return (
    <>
      <h2>Volumes</h2>
      <ErrorNotice text={error} />
      <Table
        label="volumes"
        rows={rows}
        columns={{
          Volume: ({ Key }) => Key,
          "Used by": ({ Copies }) => Copies.flatMap(({ Tasks }) => Tasks).join(", "),
          Copies: ({ Copies }) => (Copies.length === 0 ? "none" : Copies.map(copy)),
          ...(rows.some(({ Standby }) => Standby) && { Standby: standby }),
          Policy: policy,
          Operation: operation,
        }}
      />
    </>
  );
}

function copy(volume: ClusterVolume): VNode {
  const { Hostname, Origin, Role, Unreachable } = volume;
  const tone = Unreachable ? "bad" : "good";
  return (
    <div>
      <Status text={`${Hostname}: ${copyState(volume)}`} tone={Role === "current" ? tone : "off"} />{" "}
      <span class="muted">
        {shortCopyId(volume)}
        {Origin && `, ${copyOrigin(Origin, volume)} ${formatAge(Date.parse(Origin.At))}`}
      </span>
    </div>
  );
}

function standby({ Standby }: VolumeStatus): VNode | string {
  if (Standby === undefined) return "";
  const tone = Standby.Obstacle === undefined ? STANDBY_TONES[Standby.State] : "bad";
  return (
    <div>
      <Status text={standbySummary(Standby)} tone={tone} />{" "}
      <span class="muted">{Standby.Obstacle ?? Standby.Reason}</span>
    </div>
  );
}

function policy({ Policy }: VolumeStatus): string {
  if (Policy === undefined) return "none";
  return Object.entries(Policy)
    .map(([name, value]) => (COMMANDS.includes(name) ? name : `${name}: ${value}`))
    .join("; ");
}

function operation({ Running, Standby }: VolumeStatus): VNode | string {
  if (Running === undefined) return "";
  const { By, Operation, Progress, Step } = Running;
  let name: string = Operation;
  if (By === "standby") name = "conversion";
  if (Standby?.State === "taking-over") name = "failover";
  // The size of a snapshot's stream is unknown until its end.
  const total = Progress?.TotalBytes ? ` of ${formatBytes(Progress.TotalBytes)}` : "";
  const done = Progress ? `, ${formatBytes(Progress.Bytes)}${total}` : "";
  return <Status text={`${name}: ${Step}${done}`} tone="busy" />;
}
