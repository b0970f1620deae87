/** What the loss of nodes would do, and the isolation of a node. Extensions to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { WaitingTasks } from "./plan-and-explain.js";
import { choice, Flag, Int64, Nanoseconds, reply, Text, TextList, Timestamp } from "./schema.js";

export const LostTask = reply(
  {
    /** The task's name, such as `web.2`. */
    Name: Text,
    From: Text,
    /**
     * `moves`: it is replaced on the node `To`. `recovers`: it starts there later, from a backup.
     * `waits`: no node accepts its replacement. `stays`: it waits for the node with its volumes.
     * `stops`: it is not replaced. `ends`: it belongs to its node, because its service is global.
     */
    Outcome: choice("moves", "recovers", "waits", "stays", "stops", "ends"),
  },
  /** `FromStandby`: the task recovers from a standby, and not from a backup. */
  { To: Text, Reason: Text, FromStandby: Flag },
);
export type LostTask = Static<typeof LostTask>;

/** `Tasks` are those that use the volume. */
export const LostVolume = reply(
  { Name: Text, Node: Text, Tasks: TextList },
  {
    /** When its last good backup began. */
    BackupAt: Timestamp,
    /**
     * The backup policy restores that backup on the node `To` once the volume's node has been down
     * for `After`. With `FromStandby`, the standby on that node takes over instead.
     */
    Recovery: reply({ After: Nanoseconds, To: Text }, { FromStandby: Flag }),
    /** Why the recovery that its policy asks for would not happen. */
    NoRecovery: Text,
  },
);
export type LostVolume = Static<typeof LostVolume>;

/** An `interrupted` route answers again once its tasks have started elsewhere. */
export const LostRoute = reply(
  { URL: Text, Outcome: choice("lost", "interrupted"), Reason: Text },
  {},
);
export type LostRoute = Static<typeof LostRoute>;

/** A floating address, or the public addresses that an address job publishes, separated by commas. */
export const LostAddress = reply(
  { Address: Text, Outcome: choice("lost", "fails-over"), Reason: Text },
  {},
);
export type LostAddress = Static<typeof LostAddress>;

/** The numbers of voting managers: all, those that are reachable after the loss, and the quorum. */
export const Quorum = reply({ Total: Int64, Left: Int64, Needed: Int64 }, {});
export type Quorum = Static<typeof Quorum>;

const Verdict = choice("survives", "returns", "stays-down", "unchecked");
export type Verdict = Static<typeof Verdict>;

/** These fields are present only if the verdict is `returns`. */
const OUTAGE = {
  After: Nanoseconds,
  /** `After` lacks a part that the cluster has never measured. */
  TakesLonger: Flag,
  /** The writes of this time before the loss are gone. */
  LostWrites: Nanoseconds,
  /** A standby takes over, which lacks the last seconds of writes. Users choose that, so it fails no drill. */
  LosesLastWrites: Flag,
  /** A task starts without the content of its volume. */
  LosesVolume: Flag,
  /** Some of the findings behind this verdict are unchecked, so the outcome may be worse. */
  PartlyUnchecked: Flag,
};

const Judgement = reply({ Verdict }, OUTAGE);
export type Judgement = Static<typeof Judgement>;

const Finding = reply(
  {
    /** The name of a service, a URL, or words such as `DNS`. */
    Subject: Text,
    /** The stacks in whose verdicts it counts. */
    Stacks: TextList,
    Verdict,
    Cause: choice(
      "minimum",
      "no-minimum",
      "primary",
      "not-ready",
      "dependency",
      "restart",
      "not-replaced",
      "placement",
      "restart-policy",
      "image",
      "volume",
      "recovery",
      "standby",
      "bind-mount",
      "share",
      "quorum",
      "address",
      "dns",
      "requests",
      "node",
      "not-tried",
    ),
    Reason: Text,
  },
  /** Every finding has a `Remedy`, unless its verdict is `survives`. */
  { ...OUTAGE, Remedy: Text },
);
export type Finding = Static<typeof Finding>;

const VERDICTS = {
  /** The worst among the findings. */
  Verdict,
  /** The empty name stands for the services outside of stacks. */
  Stacks: Type.Array(reply({ Name: Text, Verdict }, OUTAGE)),
  /** The worst is first. A service that simply goes on has none. */
  Findings: Type.Array(Finding),
};
const Verdicts = reply(VERDICTS, OUTAGE);
export type Verdicts = Static<typeof Verdicts>;

/** `GET /skep/v1/drill` answers with a list of these. */
export const Loss = reply(
  {
    /** A hostname, or a label such as `zone=east`. */
    Name: Text,
    Nodes: TextList,
    /** `skep drill` exits with 0 for this loss. `Verdict` may still be `returns` or `unchecked`. */
    Survives: Flag,
    Managers: Quorum,
    /** The services of `Tasks`, each with the number of its tasks on intact nodes. */
    Services: Type.Array(
      reply(
        { ID: Text, Name: Text, Before: Int64, After: Int64 },
        { Stack: Text, MinAvailable: Int64 },
      ),
    ),
    Tasks: Type.Array(LostTask),
    /** Why each node refuses the tasks that wait. */
    Waiting: Type.Array(WaitingTasks),
    Volumes: Type.Array(LostVolume),
    Routes: Type.Array(LostRoute),
  },
  /** Managers of earlier releases send none of these. */
  { Addresses: Type.Array(LostAddress), ...VERDICTS, ...OUTAGE },
);
export type Loss = Static<typeof Loss>;
export type JudgedLoss = Loss & Verdicts;

export interface StackVerdict extends Judgement {
  readonly Name: string;
  /** The names of the losses with this verdict, which is the worst. */
  readonly Losses: readonly string[];
}

/** `GET /skep/v1/drill/stacks`: what the loss of any one node would do, as predicted at the time `At`. */
export interface StackSurvey {
  readonly At: string;
  readonly Stacks: (StackVerdict & {
    readonly Findings: readonly (Finding & { readonly Loss: string })[];
    readonly MoreFindings: number;
  })[];
}

/** The path at which a manager asks an agent, with the body of the user's request. */
export const NODE_ISOLATION_PATH = "/skep/v1/isolation";

export const IsolationRequest = reply(
  { Duration: Nanoseconds },
  {
    /** TCP ports of the host that stay open, besides 22. */
    KeepPorts: Type.Array(Type.Integer({ minimum: 1, maximum: 65_535 }), { maxItems: 16 }),
    IgnoreMinAvailable: Flag,
    /** The standbys of the node's volumes may take over. */
    AllowTakeover: Flag,
  },
);
export type IsolationRequest = Static<typeof IsolationRequest>;

export interface DrillRoutes {
  "POST /skep/v1/nodes/:id/isolate": { body: IsolationRequest; response: undefined };
  "POST /skep/v1/nodes/:id/isolate/plan": { body: IsolationRequest; response: undefined };
  "GET /skep/v1/drill": { response: readonly Loss[] };
  "GET /skep/v1/drill/stacks": { response: StackSurvey };
}
