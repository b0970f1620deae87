/**
 * Responses of the plan and explain endpoints, an extension to Docker's API (`POST
 * /skep/v1/services/plan`, `POST /skep/v1/services/{id}/plan`, `GET …/explain`).
 */
import { type Static, Type } from "@sinclair/typebox";

import { AutoscalingStatus } from "./autoscaling-status.js";
import { choice, Int64, Nanoseconds, reply, Text, TextList, Timestamp } from "./schema.js";
import { ScheduleStatus, type ServiceSpec } from "./service-spec.js";

/** One action on a slot or, for `update` and `rebalance`, on the service as a whole. */
export const PlannedAction = reply(
  {
    /**
     * `create`: a task in an empty slot. `replace`: a new task instead of a running one. `start`: a
     * task that was waiting. `stop`: a task without a replacement. `place`: an existing task is
     * assigned to a node.
     */
    Do: choice("create", "replace", "start", "stop", "place", "update", "rebalance"),
    Why: Text,
  },
  {
    /** `web.3`, or `web.host1` for a global service; absent for the service as a whole. */
    Name: Text,
    /** The existing task. */
    TaskID: Text,
    /** The order for `replace`. */
    Order: choice("stop-first", "start-first"),
    FromNodeID: Text,
    /** Hostname of `FromNodeID`. */
    From: Text,
    /** Absent if no node is suitable for the task. */
    ToNodeID: Text,
    To: Text,
    Revision: Int64,
  },
);
export type PlannedAction = Static<typeof PlannedAction>;

export const PlannedStep = reply(
  {
    /** Delay from now, without the time that containers take to start and stop. */
    After: Nanoseconds,
    /** Whether this step waits for tasks to start, stop or end. */
    AwaitsHosts: Type.Boolean(),
    Acts: Type.Array(PlannedAction),
  },
  {},
);
export type PlannedStep = Static<typeof PlannedStep>;

export const FilterCount = reply({ Filter: Text, Nodes: Int64 }, {});

export const NodeRefusal = reply(
  {
    NodeID: Text,
    Node: Text,
    /** All filters that reject the node. */
    Filters: TextList,
    /** A phrase that follows the node's name: "lacks 120 MiB of memory". */
    Words: Text,
  },
  {},
);

/** Tasks that wait for a suitable node or for another external condition. */
export const WaitingTasks = reply(
  {
    Names: TextList,
    Reason: Text,
  },
  {
    /** Number of nodes per filter; each node counts for the first filter that rejects it. */
    Filters: Type.Array(FilterCount),
    /** The rejected nodes with the smallest shortfall, in that order. */
    Nearest: Type.Array(NodeRefusal),
    /** Number of rejected nodes that `Nearest` omits. */
    Others: Int64,
  },
);
export type WaitingTasks = Static<typeof WaitingTasks>;

export const Outlook = choice("rest", "waiting", "more");

export const ServicePlan = reply(
  {
    Name: Text,
    /** The service's revision after the change. */
    Revision: Int64,
    /** The steps, in chronological order. */
    Steps: Type.Array(PlannedStep),
    /** Tasks that still wait after the last step, and the reasons. */
    Waiting: Type.Array(WaitingTasks),
    /**
     * `rest`: no further actions follow. `waiting`: none follow, but some tasks are still waiting.
     * `more`: further actions follow that are not listed.
     */
    Outlook,
    Totals: reply(
      {
        /** The number of tasks that are created. */
        Created: Int64,
        /** Running or starting tasks that are stopped. */
        Stopped: Int64,
        /** Tasks that stay unchanged. */
        Kept: Int64,
      },
      {},
    ),
    /** True if the same steps would happen without the change. */
    Unchanged: Type.Boolean(),
    Warnings: TextList,
  },
  {
    /** Absent for a new service. */
    ID: Text,
    /** The service's revision before the change. */
    PresentRevision: Int64,
    /** Why the new tasks cannot start, with the remedy. */
    Obstacle: Text,
  },
);
export type ServicePlan = Static<typeof ServicePlan>;

export const ExplainedTask = reply(
  { ID: Text, Name: Text, Revision: Int64, State: Text, DesiredState: Text, Standing: Text },
  { NodeID: Text, Node: Text },
);
export type ExplainedTask = Static<typeof ExplainedTask>;

/** The last task that failed. Its output is at `/tasks/{ID}/logs`. */
export const TaskFailure = reply(
  {
    ID: Text,
    Name: Text,
    Revision: Int64,
    /** One sentence with node, exit code or signal, and the error: `web.1 failed on host2: …` */
    Words: Text,
  },
  {
    /** Absent if its container never ran. */
    ExitCode: Int64,
    /** `SIGSEGV`, if the exit code stands for a signal. */
    Signal: Text,
  },
);
export type TaskFailure = Static<typeof TaskFailure>;

/** The requests are those that the routers have counted since the hold began. */
const RevisionStatus = reply(
  {
    Revision: Int64,
    Role: choice("stable", "canary"),
    Running: Int64,
    Requests: Int64,
    Errors: Int64,
  },
  /** Quantiles of the latency, estimated from buckets. They are absent without requests. */
  { P50: Nanoseconds, P95: Nanoseconds },
);

export const CanaryStatus = reply(
  {
    /** `none`: there is no limit of errors, or there are too few requests. */
    Verdict: choice("none", "passing", "failing"),
    Reason: Text,
    Revisions: Type.Array(RevisionStatus),
  },
  {},
);
export type CanaryStatus = Static<typeof CanaryStatus>;

export const ServiceExplanation = reply(
  {
    ID: Text,
    Name: Text,
    /** What the service asks for, in words such as "3 replicas". */
    Wanted: Text,
    Image: Text,
    Revision: Int64,
    Running: Int64,
    Tasks: Type.Array(ExplainedTask),
    /** Conditions of the service as a whole, such as its update status. */
    Circumstances: TextList,
    Waiting: Type.Array(WaitingTasks),
    /**
     * The next steps, provided that nothing else changes and the hosts execute their assignments.
     */
    Next: Type.Array(PlannedStep),
    Outlook,
    /**
     * Whether the leader produced this response; only the leader has the in-memory state that
     * timing depends on.
     */
    FromLeader: Type.Boolean(),
  },
  {
    /** The names of tasks that have started and are not ready. `Next` and `Outlook` hold only if they become ready. */
    Awaited: TextList,
    /**
     * A failure is shown until its slot has recovered, or if it has caused an automatic rollback.
     */
    Failure: TaskFailure,
    /** Present while an update holds at its canaries. */
    Canaries: CanaryStatus,
    Schedule: ScheduleStatus,
    Autoscaling: AutoscalingStatus,
  },
);
export type ServiceExplanation = Static<typeof ServiceExplanation>;

export const TimelineEntry = reply({ Words: Text }, { At: Timestamp });

export const TaskExplanation = reply(
  {
    ID: Text,
    Name: Text,
    ServiceID: Text,
    Revision: Int64,
    State: Text,
    DesiredState: Text,
    Standing: Text,
    /** The entries are in chronological order; an entry without a time happened between its neighbours. */
    Story: Type.Array(TimelineEntry),
    /** The next steps in the task's slot. */
    Next: Type.Array(PlannedStep),
    Outlook,
    FromLeader: Type.Boolean(),
  },
  {
    NodeID: Text,
    Node: Text,
    /** Set if no node is suitable for the task. */
    Waiting: WaitingTasks,
    /** The names of tasks that have started and are not ready. `Next` and `Outlook` hold only if they become ready. */
    Awaited: TextList,
    /** The task that replaced this one. */
    SuccessorID: Text,
  },
);
export type TaskExplanation = Static<typeof TaskExplanation>;

export interface ExplainRoutes {
  "GET /skep/v1/services/:id/explain": { response: ServiceExplanation };
  "POST /skep/v1/services/plan": { body: ServiceSpec; response: ServicePlan };
  "POST /skep/v1/services/:id/plan": { body: ServiceSpec; response: ServicePlan };
  "POST /skep/v1/services/:id/rollback/plan": { response: ServicePlan };
  "GET /skep/v1/tasks/:id/explain": { response: TaskExplanation };
}
