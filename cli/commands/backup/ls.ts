/** `skep backup ls`: the volumes with backups, or the backups of one volume. */
import type {
  BackupStatus,
  EndedOperationStatus,
  ShownSnapshot,
} from "../../../shared/docker-api/backups.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import { backupState } from "../../../shared/model/backup-state.js";
import { AT_MOST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { toggle } from "../../flags/numbers.js";
import { humanDuration, humanSize } from "../../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../../output/list-format.js";
import type { ListView } from "../../output/table.js";
import { findStatus, follow, listBackups } from "./follow.js";
import { printPointsInTime } from "./points-in-time.js";

/** restic shows this many characters of an id. */
const ID_WIDTH = 8;

export const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the volumes with backups, or the backups of one volume",
  synopsis: "[OPTIONS] [VOLUME]",
  arguments: AT_MOST_ONE_ARGUMENT,
  completion: namesOf("backup"),
  flags: {
    format: LIST_FORMAT_FLAG,
    history: toggle("List the past operations on the volume, with their results"),
    refresh: toggle("Read the repository first, as after the restore of a cluster"),
  },
  async run(context, { args: [volume], flags: { format, history, refresh } }) {
    const { client, clock, stderr, stdout } = context;
    if (history === true && volume === undefined) throw new UsageError("--history needs a volume");
    if (refresh === true) {
      const begun = await client.request("POST /skep/v1/backup-repository/refresh");
      await follow(context, CLUSTER_BACKUP, begun, "quiet");
    }
    const { Repository, Volumes } = await listBackups(client);
    const wallMs = clock.wallMs();
    const options = { format, ids: "with-columns" } as const;
    const status = findStatus({ Volumes }, volume ?? "");
    if (volume === undefined) await printList(stdout, volumesAt(wallMs), Volumes, options);
    else if (status === undefined)
      throw new UsageError(`no backups of ${volume} are known (see 'skep backup ls --refresh')`);
    else if (history === true) await printList(stdout, HISTORY, status.History, options);
    else await printList(stdout, snapshotsAt(wallMs), status.Snapshots, options);
    if (format === undefined && history !== true)
      await printPointsInTime(context, status === undefined ? Volumes : [status]);
    if (Repository === undefined)
      printLine(stderr, "No repository is set up: see 'skep backup setup --help'.");
  },
});

function ago(time: string, wallMs: number): string {
  return `${humanDuration(wallMs - Date.parse(time))} ago`;
}

function inSeconds(time: string): string {
  return time.replace(/\.\d+/, "");
}

function volumesAt(wallMs: number): ListView<BackupStatus> {
  const verified = ({ History }: BackupStatus): string => {
    const last = History.find(({ Operation }) => Operation === "verify");
    return last?.Result === "completed" ? ago(last.EndedAt, wallMs) : (last?.Result ?? "never");
  };
  const next = ({ NextAt }: BackupStatus): string =>
    NextAt ? `in ${humanDuration(Math.max(0, Date.parse(NextAt) - wallMs)).toLowerCase()}` : "";
  return {
    fields: {
      Name: { header: "VOLUME", of: ({ Name }) => Name },
      Service: { header: "SERVICE", of: ({ ServiceName = "" }) => ServiceName },
      Schedule: { header: "SCHEDULE", of: ({ Schedule = "" }) => Schedule },
      LastGood: {
        header: "LAST GOOD",
        of: ({ LastGoodAt }) => (LastGoodAt ? ago(LastGoodAt, wallMs) : "never"),
      },
      LastGoodAt: { header: "LAST GOOD AT", of: ({ LastGoodAt = "" }) => LastGoodAt },
      Next: { header: "NEXT", of: next },
      Verified: { header: "VERIFIED", of: verified },
      State: {
        header: "STATE",
        of: (status) =>
          status.Running
            ? `${status.Running.Operation}: ${status.Running.Step}`
            : status.Problems.join("; ") || backupState(status),
      },
    },
    columns: ["Name", "Service", "Schedule", "LastGood", "Next", "Verified", "State"],
  };
}

function snapshotsAt(wallMs: number): ListView<ShownSnapshot> {
  return {
    fields: {
      ID: { header: "ID", of: ({ ID }) => ID.slice(0, ID_WIDTH) },
      Time: { header: "TIME", of: ({ Time }) => inSeconds(Time) },
      Age: { header: "AGE", of: ({ Time }) => humanDuration(wallMs - Date.parse(Time)) },
      Content: {
        header: "CONTENT",
        of: ({ Content, Kept }) => (Kept ? `${Content} (kept)` : Content),
      },
      Size: { header: "SIZE", of: ({ Bytes }) => humanSize(Bytes) },
      Check: { header: "CHECK", of: ({ Check = "" }) => Check },
    },
    columns: ["ID", "Time", "Age", "Content", "Size", "Check"],
  };
}

const HISTORY: ListView<EndedOperationStatus> = {
  fields: {
    Operation: { header: "OPERATION", of: ({ Operation }) => Operation },
    By: { header: "BY", of: ({ By }) => By },
    StartedAt: { header: "STARTED", of: ({ StartedAt }) => inSeconds(StartedAt) },
    Duration: {
      header: "DURATION",
      of: ({ EndedAt, StartedAt }) => humanDuration(Date.parse(EndedAt) - Date.parse(StartedAt)),
    },
    Result: { header: "RESULT", of: ({ Result }) => Result },
    Message: { header: "MESSAGE", of: ({ Message }) => Message },
  },
  columns: ["Operation", "By", "StartedAt", "Duration", "Result", "Message"],
};
