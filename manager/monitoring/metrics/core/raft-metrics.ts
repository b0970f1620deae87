/** The state of Raft as this manager sees it, as metrics. */
import type { RaftMemberReport, RaftReport } from "../../../../shared/docker-api/raft-report.js";
import {
  gauge,
  type Metric,
  oneSample,
  type Sample,
  stateSamples,
} from "../../../../shared/metrics/core/metric.js";

const ROLES = ["follower", "pre-candidate", "candidate", "leader"] as const;

/** @param report undefined on a host without a manager: the metrics then have no samples */
export function raftMetrics(report: RaftReport | undefined): readonly Metric[] {
  const members = report?.members ?? [];
  const hasLeader = members.some(({ role }) => role === "leader");
  return [
    gauge("skep_raft_term", "Current term.", oneSample(report?.term)),
    gauge(
      "skep_raft_role",
      "1 for the current role of this manager in the Raft group, 0 for the others.",
      stateSamples("role", ROLES, report?.role),
    ),
    gauge(
      "skep_raft_has_leader",
      "Whether this manager knows a leader; without one, nothing can be changed.",
      oneSample(report && Number(hasLeader)),
    ),
    gauge("skep_raft_log_bytes", "Size of the log on disk.", oneSample(report?.log.bytes)),
    gauge("skep_raft_committed_index", "Last committed entry.", oneSample(report?.committedIndex)),
    gauge("skep_raft_applied_index", "Last applied entry.", oneSample(report?.appliedIndex)),
    gauge(
      "skep_raft_member_reachable",
      "Whether this manager has a connection to the other one.",
      members
        .filter(({ memberId }) => memberId !== report?.memberId)
        .map((member) => ({
          value: Number(member.reachability === "reachable"),
          labels: labelsOf(member),
        })),
    ),
    gauge(
      "skep_raft_follower_lag_entries",
      "Entries that the other manager does not have yet; reported by the leader.",
      report === undefined ? [] : lagSamples(report),
    ),
  ];
}

function lagSamples({ lastIndex, memberId, members }: RaftReport): Sample[] {
  const samples: Sample[] = [];
  for (const member of members) {
    if (member.match === undefined || member.memberId === memberId) continue;
    samples.push({ value: lastIndex - member.match, labels: labelsOf(member) });
  }
  return samples;
}

/** The member id tells hosts of the same name apart. */
function labelsOf({ hostname, memberId }: RaftMemberReport): Readonly<Record<string, string>> {
  return { node: hostname, member: memberId };
}
