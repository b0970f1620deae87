/** How the last task of a service failed, with the end of its log. */
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { TaskFailure } from "../../shared/docker-api/plan-and-explain.js";
import { withoutColours } from "../../shared/printable-text.js";
import { send } from "../api/requests.js";
import { readLines } from "../api/streams.js";

const QUERY = "stdout=1&stderr=1&tail=10";

export function Failure({ failure: { ID, Words } }: { readonly failure: TaskFailure }): VNode {
  const [log, setLog] = useState("");
  useEffect(() => {
    const ended = new AbortController();
    // Without its log, as on a node that is down, the failure is still shown.
    readLog(ID, ended.signal).then(setLog, () => setLog(""));
    return () => ended.abort();
  }, [ID]);
  return (
    <div class="notice bad">
      {Words}
      {log !== "" && <pre aria-label="Last lines of its log">{log}</pre>}
    </div>
  );
}

async function readLog(taskId: string, signal: AbortSignal): Promise<string> {
  const all: string[] = [];
  const response = await send(`/tasks/${taskId}/logs?${QUERY}`, { signal });
  for await (const lines of readLines(response)) all.push(...lines);
  return withoutColours(all.join("\n"));
}
