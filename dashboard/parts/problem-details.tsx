/** The parts of a problem that the first page and the history both show. */
import type { VNode } from "preact";

import type { Problem } from "../../shared/docker-api/problem.js";
import { printable } from "../../shared/printable-text.js";
import { Message } from "./message.js";

export const SEVERITY_TONES = { critical: "bad", warning: "busy" } as const;

export function ProblemDetails({ problem }: { readonly problem: Problem }): VNode {
  const { Effects, LastLines = [], Remedy } = problem;
  return (
    <>
      {Effects.length > 0 && (
        <ul aria-label="Effects">
          {Effects.map((effect) => (
            <li>{effect}</li>
          ))}
        </ul>
      )}
      {LastLines.length > 0 && <pre>{LastLines.map(printable).join("\n")}</pre>}
      <p>
        Remedy: <Message text={Remedy} />
      </p>
    </>
  );
}
