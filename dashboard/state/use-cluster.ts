/** Follows the overview of the cluster. */
import { useEffect, useState } from "preact/hooks";

import { jsonLinesOf } from "../api/requests.js";
import { useStream } from "../api/use-api.js";
import { Cluster } from "./cluster.js";

/** A manager sends a line each second. */
const SILENCE_MS = 4_000;
const RECONNECT_MS = 20_000;

/** @returns the cluster and, if its state may be outdated, the reason as `problem` */
export function useCluster(): { readonly cluster: Cluster; readonly problem: string | undefined } {
  // The cluster changes in place, so each update gets a new wrapper object, which makes the page
  // render again.
  const [shown, show] = useState({ cluster: new Cluster() });
  const [isSilent, setSilent] = useState(false);
  const [attempt, setAttempt] = useState(0);
  const error = useStream(
    jsonLinesOf("GET /skep/v1/overview", { query: { follow: 1 } }),
    () => {
      const cluster = new Cluster();
      return (updates) => {
        for (const update of updates) cluster.apply(update);
        // After a reconnection the former state stays until the new one is whole, and so does an open shell.
        show((former) => (former.cluster.isComplete && !cluster.isComplete ? former : { cluster }));
      };
    },
    attempt,
  );
  useEffect(() => {
    setSilent(false);
    const timer = setTimeout(() => setSilent(!document.hidden), SILENCE_MS);
    // A connection to a host that has lost power never ends by itself.
    const reconnect = setInterval(() => setAttempt((count) => count + 1), RECONNECT_MS);
    return () => {
      clearTimeout(timer);
      clearInterval(reconnect);
    };
  }, [shown]);
  const { cluster } = shown;
  if (error !== undefined) return { cluster, problem: `No connection to the manager: ${error}` };
  if (isSilent) return { cluster, problem: "The manager does not respond" };
  const hasNoLeader = cluster.raft !== undefined && cluster.leader === undefined;
  return { cluster, problem: hasNoLeader ? "This manager knows no leader" : undefined };
}
