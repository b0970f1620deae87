/** The backups of the cluster, or of one service's volumes. */
import type { VNode } from "preact";

import type { BackupStatus } from "../../shared/docker-api/backups.js";
import { describeRestoredCopy, describeSpans } from "../../shared/model/archive-text.js";
import { backupState } from "../../shared/model/backup-state.js";
import { NO_REPOSITORY } from "../../shared/model/status-text.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { linkTo } from "../state/route.js";
import { formatAge, formatTime } from "./format.js";
import { Message } from "./message.js";
import { ErrorNotice, Status } from "./status.js";
import { Table } from "./table.js";

const PERIOD_MS = 5_000;

export function Backups({ serviceId }: { readonly serviceId?: string }): VNode | null {
  const { error, value } = usePolled(jsonOf("GET /skep/v1/backups"), PERIOD_MS);
  const rows = value?.Volumes.filter(
    ({ ServiceID }) => serviceId === undefined || ServiceID === serviceId,
  );
  if (serviceId === undefined && value !== undefined && value.Repository === undefined)
    return (
      <>
        <h2>Backups</h2>
        <p class="muted">
          <Message text={NO_REPOSITORY} />
        </p>
      </>
    );
  if (!rows?.length) return null;
  return (
    <>
      <h2>Backups</h2>
      <ErrorNotice text={error} />
      <Table
        label="backups"
        rows={rows}
        columns={{
          Volume: ({ Name }) => Name,
          Service: ({ ServiceName: name }) =>
            name ? <a href={linkTo("services", name)}>{name}</a> : "",
          "Last good": ({ LastGoodAt }) =>
            LastGoodAt ? formatAge(Date.parse(LastGoodAt)) : "never",
          Next: ({ NextAt }) => (NextAt ? formatTime(Date.parse(NextAt)) : ""),
          Verified: verified,
          State: state,
          Problem: ({ Problems }) => Problems.join("; "),
        }}
      />
      {rows.map(spans)}
      {rows.map(restoredCopy)}
    </>
  );
}

function verified({ History }: BackupStatus): string {
  const last = History.find(({ Operation }) => Operation === "verify");
  return last?.Result === "completed"
    ? formatAge(Date.parse(last.EndedAt))
    : (last?.Result ?? "never");
}

function spans(status: BackupStatus): VNode[] {
  return describeSpans(status, formatTime).map((sentence) => <p>{sentence}</p>);
}

function restoredCopy({ RestoredCopy }: BackupStatus): VNode | null {
  if (RestoredCopy === undefined) return null;
  const { ServiceName: name } = RestoredCopy;
  const link = <a href={linkTo("services", name)}>{name}</a>;
  return <p>{describeRestoredCopy(RestoredCopy, link)}</p>;
}

function state(status: BackupStatus): VNode | string {
  const { HasPolicy, Problems, Running } = status;
  if (Running) return <Status text={`${Running.Operation}: ${Running.Step}`} tone="busy" />;
  if (HasPolicy && Problems.length > 0) return <Status text="failing" tone="bad" />;
  const text = backupState(status);
  return text === "ok" ? <Status text={text} tone="good" /> : text;
}
