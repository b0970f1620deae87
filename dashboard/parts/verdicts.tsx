/** What the loss of a host would do to the stacks, as `skep drill` predicts it. */
import type { VNode } from "preact";

import type { Finding, Judgement, StackSurvey } from "../../shared/docker-api/drill.js";
import { someOf, verdictText, worstFirst } from "../../shared/model/verdict.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import type { ClusterProps } from "../state/cluster.js";
import { formatTime } from "./format.js";
import { Message } from "./message.js";
import { stackLink } from "./service-list.js";
import { Status } from "./status.js";
import { Table } from "./table.js";

const PERIOD_MS = 10_000;
const TONES = { survives: "good", returns: "busy", "stays-down": "bad", unchecked: "off" } as const;

type Stack = StackSurvey["Stacks"][number];

/** @param stack If it is given, only this stack is shown, with its findings unfolded. */
export function Verdicts({
  cluster,
  stack,
}: ClusterProps & { readonly stack?: string }): VNode | null {
  const down = cluster.nodes.sorted.filter(({ State }) => State === "down").map(({ Name }) => Name);
  const { error, value } = usePolled(jsonOf("GET /skep/v1/drill/stacks"), PERIOD_MS, down.join());
  const stacks = value?.Stacks ?? [];
  const rows = stacks.filter(({ Name }) => stack === undefined || Name === stack).sort(worstFirst);
  const [first] = rows;
  if (value === undefined || first === undefined) return null;
  // The last prediction may be from before the loss that has caused the error.
  if (error !== undefined) return null;
  return (
    <section class="verdicts">
      <h2>If {down.length === 0 ? "a" : "another"} host is lost</h2>
      {down.length > 0 && (
        <p>
          {someOf(down)} {down.length === 1 ? "is" : "are"} down already. This is what the loss of
          one more host would do.
        </p>
      )}
      {stack === undefined ? (
        <Table
          label="verdicts"
          rows={rows.map((row) => ({ ...row, ID: row.Name }))}
          columns={{
            Stack: ({ Name }) => (Name === "" ? "Not in a stack" : stackLink(Name)),
            Verdict: folded,
          }}
        />
      ) : (
        <div class="card">
          {headline(first)}
          {findings(first)}
        </div>
      )}
      <p class="muted">
        The prediction of <code>skep drill</code> at {formatTime(Date.parse(value.At))}.
      </p>
    </section>
  );
}

function folded(stack: Stack): VNode {
  if (stack.Findings.length === 0) return headline(stack);
  return (
    <details>
      <summary>{headline(stack)}</summary>
      {findings(stack)}
    </details>
  );
}

function headline(stack: Stack): VNode {
  if (stack.Findings.some(holdsAlready)) return <Status text="not ready even now" tone="bad" />;
  return (
    <>
      {verdict(stack)} without{" "}
      {stack.Verdict === "survives" ? "any one host" : someOf(stack.Losses)}
    </>
  );
}

function findings({ Findings, MoreFindings }: Stack): VNode {
  const alike = Map.groupBy(Findings, ({ Reason, Subject }) => `${Subject} ${Reason}`);
  return (
    <ul>
      {[...alike.values()].map((all) =>
        all.slice(0, 1).map((finding) => (
          <li>
            <b>{finding.Subject}</b> {verdict(finding)}
            {!holdsAlready(finding) && ` without ${someOf(all.map(({ Loss }) => Loss))}`}:{" "}
            <Message text={finding.Reason} />
            {finding.Remedy && (
              <div class="muted">
                Remedy: <Message text={finding.Remedy} />
              </div>
            )}
          </li>
        )),
      )}
      {MoreFindings > 0 && <li>and {MoreFindings} more</li>}
    </ul>
  );
}

/**
 * Whether the finding is true even without the loss of a host. It then appears in the prediction
 * for every working host, although none of them is its cause.
 */
function holdsAlready({ Cause }: Finding): boolean {
  return Cause === "not-ready";
}

function verdict(judgement: Judgement): VNode {
  return <Status text={verdictText(judgement)} tone={TONES[judgement.Verdict]} />;
}
