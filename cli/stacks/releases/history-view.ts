/** Puts releases into words: the table of `skep history`, the page of one release, and single lines. */
import { authorOf, changesOf, outcomeOf, watchLines } from "../../../shared/describe-release.js";
import type {
  DeploymentResult,
  Release,
  ShownRelease,
} from "../../../shared/docker-api/release.js";
import { dataNote } from "../../../shared/model/release.js";
import { printable } from "../../../shared/printable-text.js";
import { humanDuration } from "../../output/human.js";
import { type ListView, renderTable } from "../../output/table.js";

/** @param releases oldest first */
export function historyView(releases: readonly Release[], wallMs: number): ListView<ShownRelease> {
  const previous = (release: Release): Release | undefined =>
    releases.find((other) => other.Number === release.Number - 1);
  return {
    fields: {
      Number: { header: "RELEASE", of: (release) => release.Number },
      Started: {
        header: "STARTED",
        of: ({ StartedAt }) => `${humanDuration(wallMs - Date.parse(StartedAt))} ago`,
      },
      StartedAt: { header: "STARTED AT", of: ({ StartedAt }) => StartedAt },
      By: { header: "BY", of: authorOf },
      Commit: { header: "COMMIT", of: shortCommit },
      // Scripts compare this field with "succeeded" right after a deployment.
      Outcome: { header: "OUTCOME", of: ({ Outcome }) => Outcome },
      Status: { header: "OUTCOME", of: outcomeOf },
      Changes: { header: "CHANGES", of: (release) => changesOf(release, previous(release)) },
    },
    columns: ["Number", "Started", "By", "Commit", "Status", "Changes"],
  };
}

/** @param releases all releases of the stack */
export function releasePage(release: ShownRelease, releases: readonly Release[]): string {
  const { By, EndedAt, Files, Message, RollbackOf, Services, Source, Stack } = release;
  const outcome = outcomeOf(release);
  const undo = releases.find(({ UndoOf }) => UndoOf === release.Number);
  const command = Source && [
    Source.Dialect === "compose" ? "skep deploy" : "skep stack deploy",
    ...Source.Files.map((file) => `-c ${file}`),
    ...Source.Profiles.map((profile) => `--profile ${profile}`),
  ];
  const facts = [
    ["Release:", `${release.Number} of ${Stack}`],
    ["Outcome:", release.WasRunning ? `${outcome}, and ran until the next deployment` : outcome],
    ...watchLines(release).map((line) => ["", line]),
    ["", release.NoVerdict ?? ""],
    ...(Message?.split("\n") ?? []).map((line) => ["", line]),
    ...(release.LastLines ?? []).map((line) => ["", line]),
    ["Undo of:", String(release.UndoOf ?? "")],
    ["Rollback to:", String(RollbackOf ?? "")],
    ["Data:", dataNote(undo ?? release) ?? ""],
    ["By:", By ? `${authorOf(release)}, ${By.Role}, from ${By.Address}` : ""],
    ["Started:", release.StartedAt],
    ["Ended:", EndedAt ?? ""],
    ["Commit:", Source?.Commit ?? ""],
    ["Read as:", command?.join(" ") ?? ""],
    ["Services:", release.IsTooLarge ? "too large to be stored" : ""],
  ];
  const tables = [
    facts.filter(([, value]) => value !== ""),
    [
      ["SERVICE", "REVISION", "IMAGE"],
      ...Services.map(({ Image, Name, Revision }) => [Name, String(Revision), Image]),
    ],
    [["FILE", "KIND", "ID"], ...Files.map(({ ID, Kind, Name, Path }) => [Path ?? Name, Kind, ID])],
  ];
  return tables
    .filter(({ length }) => length > 1)
    .map((rows) => renderTable(rows))
    .join("\n");
}

export function summaryOf(release: Release): string {
  const commit = shortCommit(release);
  return printable(
    [outcomeOf(release), release.StartedAt, ...(commit ? [`commit ${commit}`] : [])].join(", "),
  );
}

/** The age shows a user whose `skep deploy` never reached the cluster that the release is an earlier one. */
export function takenBackLine(release: ShownRelease, wallMs: number): string {
  const age = humanDuration(wallMs - Date.parse(release.StartedAt)).toLowerCase();
  return `This takes back release ${release.Number} (${outcomeOf(release)}), which began ${age} ago.`;
}

export function resultLine({ IsStored, Release: release }: DeploymentResult): string {
  const { Number: number = 0, RollbackOf, Stack = "" } = release ?? {};
  if (!IsStored) return `${Stack} is still at release ${number}`;
  const rollback = RollbackOf === undefined ? "" : `, a rollback to release ${RollbackOf}`;
  return `${Stack} is now at release ${number}${rollback}`;
}

function shortCommit({ Source }: Release): string {
  return Source?.Commit?.replace(/^([\da-f]{8})[\da-f]+/, "$1") ?? "";
}
