/** `POST /skep/v1/stacks/plan`: a dry run of a whole deployment. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { NetworkCreateRequest } from "./network.js";
import { ServicePlan } from "./plan-and-explain.js";
import { RouteMove } from "./routes.js";
import { choice, Flag, Int64, reply, struct, Text, TextList } from "./schema.js";
import { SecretSpec } from "./secret.js";
import { ServiceSpec } from "./service-spec.js";

/** A secret or config, with the digest of its data in place of the data. */
export const PlannedFile = struct({ Spec: SecretSpec, Sha256: Text, Bytes: Int64 });
export type PlannedFile = Static<typeof PlannedFile>;

const PlannedService = struct({
  /** Networks, secrets and configs are found by their names. */
  Spec: ServiceSpec,
  /**
   * The names of services earlier in the list. If their tasks are replaced, this service's tasks
   * are too.
   */
  RestartWith: TextList,
  /** The service is removed, and created again without a registry credential. */
  LosesLogin: Flag,
});

/** The fields are in the order of the changes. */
export const StackPlanRequest = struct({
  /** Ids of services. */
  Remove: TextList,
  RouteMoves: Type.Array(RouteMove),
  /** The networks that do not exist yet. */
  Networks: Type.Array(NetworkCreateRequest),
  Secrets: Type.Array(PlannedFile),
  Configs: Type.Array(PlannedFile),
  Services: Type.Array(PlannedService),
  RemoveLast: TextList,
});
export type StackPlanRequest = Static<typeof StackPlanRequest>;

const FileStep = reply(
  {
    Name: Text,
    /** `label`: only its labels change. */
    Do: choice("create", "rotate", "label", "keep"),
    /** Names of the services outside the stack that get its current version. */
    Others: TextList,
  },
  {},
);
export type FileStep = Static<typeof FileStep>;

/** A field that differs between two specs. Values that are no strings are given as JSON. */
const Difference = reply(
  /** The path of the field, such as `TaskTemplate.ContainerSpec.Image`. */
  { Path: Text },
  {
    /** The entry that the list at this path gains or loses. `After` or `Before` is then empty. */
    Entry: Text,
    /** Absent if the field is added. */
    Before: Text,
    /** Absent if the field is removed. */
    After: Text,
  },
);
export type Difference = Static<typeof Difference>;

const ServiceStep = reply(
  {
    Do: choice("create", "update", "keep"),
    /** One line per changed field: `~ TaskTemplate.ContainerSpec.Image: a → b`. */
    Changes: TextList,
    /** The service's `ForceUpdate` must be raised: it has failed for good, or follows another service. */
    Forced: Flag,
    Plan: ServicePlan,
  },
  /** Releases up to 0.3.0 do not send these. */
  {
    /** `Changes` for programs. */
    Differences: Type.Array(Difference),
    /** Why no task of the service will serve for a while; absent if one always does. */
    Interruption: Text,
    /** Warnings for a client that reads its files as `docker stack deploy` does. */
    Losses: TextList,
  },
);
export type ServiceStep = Static<typeof ServiceStep>;

/** Volumes that follow their services to another node. */
export const VolumeMove = reply(
  {
    /** The keys of the volumes. */
    Volumes: TextList,
    /** The names of all services that use them, and that stop for the move. */
    Services: TextList,
    /** Host names. */
    From: Text,
    To: Text,
    ToNodeID: Text,
  },
  {},
);
export type VolumeMove = Static<typeof VolumeMove>;

/** The names of the volumes that gain a standby. */
const PlannedStandbys = reply(
  {
    Volumes: TextList,
    /** These have no setting of their own, but are used together with a volume that has. */
    ByGroup: TextList,
    /** These exist already, and are moved into their host's pool. */
    Converted: TextList,
    /** The services that the conversion stops. */
    Stopped: TextList,
  },
  {},
);
export type PlannedStandbys = Static<typeof PlannedStandbys>;

/** Each list has the order of the request. */
export const StackPlan = reply(
  {
    Secrets: Type.Array(FileStep),
    Configs: Type.Array(FileStep),
    Services: Type.Array(ServiceStep),
    Warnings: TextList,
  },
  /** `LacksRepository`: a warning says that no backups are taken. */
  { LacksRepository: Flag, NewStandbys: PlannedStandbys },
);
export type StackPlan = Static<typeof StackPlan>;

export interface StackPlanRoutes {
  "POST /skep/v1/stacks/plan": { body: StackPlanRequest; response: StackPlan };
}
