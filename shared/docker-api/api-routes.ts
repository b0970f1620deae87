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
import type { FeatureRoutes } from "../features/features.js";
import type { AuditRoutes } from "./audit.js";
import type { BackupRoutes } from "./backups.js";
import type { ClientCertificateRoutes } from "./client-certificate.js";
import type { UsageRoutes } from "./cluster-usage.js";
import type { ConfigRoutes } from "./config.js";
import type { ContainerRoutes } from "./container-routes.js";
import type { DeploymentRoutes } from "./deployment.js";
import type { DrillRoutes } from "./drill.js";
import type { EngineRoutes } from "./engine-bodies.js";
import type { EventRoutes } from "./events.js";
import type { RotationRoutes } from "./file-rotation.js";
import type { HostDataRoutes } from "./host-data.js";
import type { MaintenanceRoutes } from "./maintenance.js";
import type { DashboardRoutes } from "./manual-files.js";
import type { NetworkRoutes } from "./network.js";
import type { NodeRoutes } from "./node-spec.js";
import type { OneOffRoutes } from "./one-off.js";
import type { OperationRoutes } from "./operation.js";
import type { OverviewRoutes } from "./overview.js";
import type { ExplainRoutes } from "./plan-and-explain.js";
import type { ProblemRoutes } from "./problem.js";
import type { RaftRoutes } from "./raft-report.js";
import type { RegistryRoutes } from "./registry.js";
import type { ReleaseRoutes } from "./release.js";
import type { RouterRoutes } from "./routes.js";
import type { SecretRoutes } from "./secret.js";
import type { ServiceHistoryRoutes } from "./service-history.js";
import type { ServiceRoutes } from "./service-spec.js";
import type { StackPlanRoutes } from "./stack-plan.js";
import type { ImageRoutes } from "./stored-images.js";
import type { RestoreRoutes } from "./swarm-restore.js";
import type { SwarmRoutes } from "./swarm-spec.js";
import type { SystemRoutes } from "./system.js";
import type { TaskRoutes } from "./task.js";
import type { VolumeRoutes } from "./volume.js";
import type { WebhookRoutes } from "./webhook.js";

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
