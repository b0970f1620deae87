/** Each host with its disk and its memory, which the hosts are asked for. */
import { abortable } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { HostSummary } from "../../../shared/docker-api/overview.js";
import { ClusterError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Node } from "../../../shared/model/node.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { ApiManager } from "../../api/api-host.js";
import { summarizeNode } from "./core/summaries.js";

/** The limit includes the wait for a tunnel, which a hanging host never opens. */
const ANSWER_LIMIT_MS = 3 * SECOND_MS;

type Figures = Pick<HostSummary, "Disk" | "Memory" | "Remarks">;

export async function summarizeHost(
  manager: ApiManager,
  node: Node,
  clock: Clock,
): Promise<HostSummary> {
  const figures = await readFigures(manager, node, clock);
  const missing = node.description?.Protection?.Missing;
  const unprotected = missing ? [`not protected from tasks, because ${missing}`] : [];
  return {
    ...summarizeNode(node),
    IsLeader: manager.managerStatus(node.id)?.leader === true,
    ...figures,
    Remarks: [...figures.Remarks, ...unprotected],
  };
}

async function readFigures({ usage }: ApiManager, node: Node, clock: Clock): Promise<Figures> {
  if (node.status.state !== "ready") return { Remarks: [] };
  const timeout = new AbortController();
  const timer = clock.after(ANSWER_LIMIT_MS, () => {
    timeout.abort(new UnavailableError(`no answer within ${ANSWER_LIMIT_MS / SECOND_MS} s`));
  });
  try {
    const { Host } = await abortable(usage.read(node.id), timeout.signal);
    const fullest = Host.Disks?.[0];
    return {
      ...(fullest && { Disk: { UsedBytes: fullest.UsedBytes, TotalBytes: fullest.TotalBytes } }),
      Memory: { UsedBytes: Host.MemoryBytes, TotalBytes: Host.MemoryTotalBytes },
      Remarks: [],
    };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { Remarks: [`disk and memory are unknown: ${error.message}`] };
  } finally {
    timer.cancel();
  }
}
