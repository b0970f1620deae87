/** Silences a problem, or ends its silence. */
import type { VNode } from "preact";

import { DAY_NS, HOUR_NS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { isSilenced } from "../../shared/model/status-text.js";
import { request } from "../api/requests.js";
import { Action, type Step } from "./action.js";

const DURATIONS_NS = {
  "1 hour": HOUR_NS,
  "8 hours": 8 * HOUR_NS,
  "1 day": DAY_NS,
  "7 days": 7 * DAY_NS,
  "30 days": 30 * DAY_NS,
};

export function SilenceAction({ problem }: { readonly problem: Problem }): VNode {
  const step = isSilenced(problem) ? unsilenceStep(problem.ID) : silenceStep(problem.ID);
  return (
    <Action
      label={step.button}
      subject={problem.Subject.Name}
      begin={() => Promise.resolve(step)}
    />
  );
}

function silenceStep(id: string): Step {
  return {
    content: (
      <>
        <p>The problem stays in the list, but does not count until the silence ends.</p>
        <label>
          Duration
          <select name="duration">
            {Object.entries(DURATIONS_NS).map(([text, durationNs]) => (
              <option value={durationNs}>{text}</option>
            ))}
          </select>
        </label>
      </>
    ),
    button: "Silence",
    submit: (field) => silence(id, Number(field("duration"))),
  };
}

function unsilenceStep(id: string): Step {
  return {
    content: <p>The problem counts again.</p>,
    button: "Unsilence",
    submit: () => silence(id, 0),
  };
}

async function silence(id: string, durationNs: number): Promise<undefined> {
  await request("POST /skep/v1/problems/:id/silence", { id, body: { For: durationNs } });
}
