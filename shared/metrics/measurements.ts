/**
 * What the parts of `skepd` record while they work. Everything else that is served as a metric is
 * read from the state when Prometheus asks. One object per daemon, which outlives a change of its
 * role, because counters must not fall.
 */
import { Counter, Histogram, Registry } from "prom-client";

/** The buckets reach from a fast disk to one that holds up the cluster. */
const DISK_BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5];
/** These buckets are for the time that it takes to answer a request. */
const REQUEST_BUCKETS = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 10];
/** A container starts within a second if its image is there, and within minutes if not. */
const START_BUCKETS = [0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900];
/** There are few buckets, because each of some thirty loops has its own series. */
const PASS_BUCKETS = [0.001, 0.01, 0.1, 1, 10];

export class Measurements {
  readonly registry = new Registry();
  readonly raftCommits = new Histogram({
    registers: [this.registry],
    name: "skep_raft_commit_duration_seconds",
    help: "Time from the proposal of a change on the leader until it is committed and applied.",
    buckets: DISK_BUCKETS,
  });
  readonly raftSyncs = new Histogram({
    registers: [this.registry],
    name: "skep_raft_fsync_duration_seconds",
    help: "Time for the disk to store what was written to the Raft log.",
    buckets: DISK_BUCKETS,
  });
  readonly taskStarts = new Histogram({
    registers: [this.registry],
    name: "skep_task_start_duration_seconds",
    help: "Time from the decision that a task should run until it runs; recorded by the leader.",
    buckets: START_BUCKETS,
  });
  readonly loopPasses = new Histogram({
    registers: [this.registry],
    name: "skep_loop_pass_duration_seconds",
    help: "Time for one pass of a leader's loop, including its waits for commits and other hosts.",
    labelNames: ["loop"],
    buckets: PASS_BUCKETS,
  });
  readonly apiRequests = new Counter({
    registers: [this.registry],
    name: "skep_api_requests_total",
    help: "Requests to the API by method, route and status code; route engine: passed to the container engine.",
    labelNames: ["method", "route", "code"],
  });
  readonly apiDurations = new Histogram({
    registers: [this.registry],
    name: "skep_api_request_duration_seconds",
    help: "Time until the response to an API request begins.",
    labelNames: ["method", "route"],
    buckets: REQUEST_BUCKETS,
  });
  readonly engineRequests = new Counter({
    registers: [this.registry],
    name: "skep_engine_requests_total",
    help: "Requests of skepd to the container engine, without routine pings; outcome refused: an error status, failed: no response.",
    labelNames: ["method", "route", "outcome"],
  });
  readonly engineDurations = new Histogram({
    registers: [this.registry],
    name: "skep_engine_request_duration_seconds",
    help: "Time until the response of the container engine begins.",
    labelNames: ["method", "route"],
    buckets: REQUEST_BUCKETS,
  });
  readonly sessions = new Counter({
    registers: [this.registry],
    name: "skep_agent_sessions_total",
    help: "Sessions that this host has established with a manager.",
  });
  readonly networkPasses = new Histogram({
    registers: [this.registry],
    name: "skep_network_programming_duration_seconds",
    help: "Time to bring a change of the cluster's networks into this host's kernel.",
    buckets: REQUEST_BUCKETS,
  });
  readonly networkFailures = new Counter({
    registers: [this.registry],
    name: "skep_network_programming_failures_total",
    help: "Failed attempts to program or check this host's networks.",
  });
  readonly networkRepairs = new Counter({
    registers: [this.registry],
    name: "skep_network_drift_repairs_total",
    help: "Repairs of network settings that something else had changed, by part.",
    labelNames: ["part"],
  });
  readonly webhookFailures = new Counter({
    registers: [this.registry],
    name: "skep_webhook_failures_total",
    help: "Failed attempts to deliver notifications; recorded by the leader.",
    labelNames: ["webhook"],
  });
  readonly webhookDrops = new Counter({
    registers: [this.registry],
    name: "skep_webhook_dropped_notifications_total",
    help: "Notifications that were given up, or did not fit into the queue; recorded by the leader.",
    labelNames: ["webhook"],
  });
  readonly bugs = new Counter({
    registers: [this.registry],
    name: "skep_bugs_total",
    help: "Operations that failed because of a bug in skepd; each is in the log.",
  });
  readonly eventLoopDelays = new Histogram({
    registers: [this.registry],
    name: "skep_event_loop_delay_seconds",
    help: "How late skepd handles events; recorded ten times per second from the first scrape on.",
    buckets: REQUEST_BUCKETS,
  });
}
