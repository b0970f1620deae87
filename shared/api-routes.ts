/**
 * The types of the API's routes, joined from an interface beside the schemas of each subject. The
 * compiler holds the clients and the server's declarations to them. Clients do not validate responses,
 * so a field that an earlier release lacks is optional.
 *
 * In a path, `:id` is one segment, which clients escape. `*name` is sent as it is and may have several
 * segments, as the names of images do.
 *
 * A request may have a JSON `body`, or an `upload` of other bytes. A route answers in one of four ways:
 * - `response`: JSON; `undefined` for an empty body, and `unknown` if none of our clients reads it;
 * - `lines`: a stream with one JSON value in each line;
 * - `download`: other bytes;
 * - `connection`: the request turns into a connection.
 */
import type { AuditRoutes } from "./docker-api/audit.js";
import type { BackupRoutes } from "./docker-api/backups.js";
import type { ClientCertificateRoutes } from "./docker-api/client-certificate.js";
import type { UsageRoutes } from "./docker-api/cluster-usage.js";
import type { ConfigRoutes } from "./docker-api/config.js";
import type { ContainerRoutes } from "./docker-api/container-routes.js";
import type { DeploymentRoutes } from "./docker-api/deployment.js";
import type { DrillRoutes } from "./docker-api/drill.js";
import type { EngineRoutes } from "./docker-api/engine-bodies.js";
import type { EventRoutes } from "./docker-api/events.js";
import type { RotationRoutes } from "./docker-api/file-rotation.js";
import type { HostDataRoutes } from "./docker-api/host-data.js";
import type { HostPathRoutes } from "./docker-api/host-paths.js";
import type { MaintenanceRoutes } from "./docker-api/maintenance.js";
import type { DashboardRoutes } from "./docker-api/manual-files.js";
import type { NetworkRoutes } from "./docker-api/network.js";
import type { NodeRoutes } from "./docker-api/node-spec.js";
import type { OneOffRoutes } from "./docker-api/one-off.js";
import type { OperationRoutes } from "./docker-api/operation.js";
import type { OverviewRoutes } from "./docker-api/overview.js";
import type { ExplainRoutes } from "./docker-api/plan-and-explain.js";
import type { ProblemRoutes } from "./docker-api/problem.js";
import type { RaftRoutes } from "./docker-api/raft-report.js";
import type { RegistryRoutes } from "./docker-api/registry.js";
import type { ReleaseRoutes } from "./docker-api/release.js";
import type { RouterRoutes } from "./docker-api/routes.js";
import type { SecretRoutes } from "./docker-api/secret.js";
import type { ServiceHistoryRoutes } from "./docker-api/service-history.js";
import type { ServiceRoutes } from "./docker-api/service-spec.js";
import type { StackPlanRoutes } from "./docker-api/stack-plan.js";
import type { ImageRoutes } from "./docker-api/stored-images.js";
import type { RestoreRoutes } from "./docker-api/swarm-restore.js";
import type { SwarmRoutes } from "./docker-api/swarm-spec.js";
import type { SystemRoutes } from "./docker-api/system.js";
import type { TaskRoutes } from "./docker-api/task.js";
import type { VolumeRoutes } from "./docker-api/volume.js";
import type { WebhookRoutes } from "./docker-api/webhook.js";
import type { FeatureRoutes } from "./features/features.js";

export interface ApiRoutes
  extends
    AuditRoutes,
    BackupRoutes,
    ClientCertificateRoutes,
    ConfigRoutes,
    ContainerRoutes,
    DashboardRoutes,
    DeploymentRoutes,
    DrillRoutes,
    EngineRoutes,
    EventRoutes,
    ExplainRoutes,
    FeatureRoutes,
    HostDataRoutes,
    HostPathRoutes,
    ImageRoutes,
    MaintenanceRoutes,
    NetworkRoutes,
    NodeRoutes,
    OneOffRoutes,
    OperationRoutes,
    OverviewRoutes,
    ProblemRoutes,
    RaftRoutes,
    RegistryRoutes,
    ReleaseRoutes,
    RestoreRoutes,
    RotationRoutes,
    RouterRoutes,
    SecretRoutes,
    ServiceHistoryRoutes,
    ServiceRoutes,
    StackPlanRoutes,
    SwarmRoutes,
    SystemRoutes,
    TaskRoutes,
    UsageRoutes,
    VolumeRoutes,
    WebhookRoutes {}

export type ApiRoute = keyof ApiRoutes;

/** The routes whose entry has this key. */
export type RouteWith<Key extends string> = {
  [R in ApiRoute]: Key extends keyof ApiRoutes[R] ? R : never;
}[ApiRoute];

export type JsonRoute = RouteWith<"response">;

export type ResponseOf<R extends JsonRoute> = ApiRoutes[R]["response"];

export type LineOf<R extends RouteWith<"lines">> = ApiRoutes[R]["lines"];

/** `{ id: string }` for `GET /nodes/:id`. */
export type PathParameters<R extends ApiRoute> = Readonly<Record<ParameterNames<R>, string>>;

type ParameterNames<Path> = Path extends `${infer Segment}/${infer Rest}`
  ? ParameterNames<Segment> | ParameterNames<Rest>
  : Path extends `${":" | "*"}${infer Name}`
    ? Name
    : never;
