/** The releases of a stack, newest first, as `skep history` lists them. */
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { authorOf, changesOf, outcomeOf } from "../../shared/describe-release.js";
import type { Release, ShownRelease } from "../../shared/docker-api/release.js";
import { RollBackStack } from "../actions/stack-actions.js";
import { formatTime, shortCommit } from "../parts/format.js";
import { Message } from "../parts/message.js";
import { Status } from "../parts/status.js";
import { Table } from "../parts/table.js";

/** More releases would push the services off the screen. */
const RELEASES_SHOWN = 5;

const TONES = {
  running: "busy",
  canaries: "busy",
  watched: "busy",
  succeeded: "good",
  failed: "bad",
  interrupted: "bad",
  "no verdict": "off",
  detached: "off",
  found: "off",
} as const;

interface ReleaseListProps {
  /** The releases, oldest first. */
  readonly releases: readonly ShownRelease[];
  readonly canRollBack: boolean;
}

export function ReleaseList({ canRollBack, releases }: ReleaseListProps): VNode {
  const [showsAll, setShowsAll] = useState(false);
  const rows = releases
    .slice(showsAll ? 0 : -RELEASES_SHOWN)
    .map((release) => ({ ...release, ID: release.Number }))
    .reverse();
  const restoreButton = ({ Number: number, Services, Stack }: Release): VNode | null => {
    const isTarget = Services.length > 0 && number !== releases.at(-1)?.Number;
    return isTarget ? <RollBackStack stack={Stack} to={number} /> : null;
  };
  return (
    <>
      <Table
        label="releases"
        rows={rows}
        columns={{
          Release: (release) => release.Number,
          Outcome: (release) => (
            <Status text={outcomeOf(release)} tone={TONES[outcomeOf(release)]} />
          ),
          Changes: (release) => details(release, releases),
          Started: ({ StartedAt }) => formatTime(Date.parse(StartedAt)),
          By: authorOf,
          Commit: ({ Source }) => <code>{shortCommit(Source?.Commit ?? "")}</code>,
          ...(canRollBack && { Action: restoreButton }),
        }}
      />
      {rows.length < releases.length && (
        <p>
          <button onClick={() => setShowsAll(true)}>Show all {releases.length} releases</button>
        </p>
      )}
    </>
  );
}

function details(release: Release, releases: readonly Release[]): VNode {
  const { LastLines: lastLines = [], Message: cause } = release;
  const previous = releases.find((other) => other.Number === release.Number - 1);
  const undo = releases.find(
    ({ Outcome, UndoOf }) => UndoOf === release.Number && Outcome === "succeeded",
  );
  return (
    <div class="lines release">
      {changesOf(release, previous)}
      {cause && (
        <div class="cause bad">
          <Message text={cause} />
        </div>
      )}
      {undo && <div class="muted">Release {undo.Number} has undone it.</div>}
      {lastLines.length > 0 && (
        <details>
          <summary>Last lines</summary>
          <pre>{lastLines.join("\n")}</pre>
        </details>
      )}
    </div>
  );
}
