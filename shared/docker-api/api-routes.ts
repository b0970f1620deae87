/**
 * The table of the API's routes. The compiler holds the clients, the server's handlers and the table of
 * roles to it. Clients do not validate responses, so a field that an earlier release lacks is optional.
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
import type { ShownAuditEntry } from "./audit.js";
import type { AutoscalingStatus } from "./autoscaling.js";
import type {
  ArchiveRequest,
  BackupList,
  BegunOperation,
  OperationPreview,
  OperationStatus,
  RepositoryRequest,
  ShownSnapshot,
} from "./backups.js";
import type {
  ClientCertificateRequest,
  IssuedClientCertificate,
  ShownClientCertificate,
} from "./client-certificate.js";
import type { ClusterUsage, UsagePoint } from "./cluster-usage.js";
import type { Config, ConfigSpec } from "./config.js";
import type { ProbeResponse } from "./container-routes.js";
import type { DeploymentPlan, DeploymentStart, FileUpload, WantedRelease } from "./deployment.js";
import type { IsolationRequest, Loss, StackSurvey } from "./drill.js";
import type {
  ContainerInspect,
  ContainerSummary,
  DistributionInspect,
  EngineProgress,
  ExecConfig,
  ExecInspect,
  ExecStartConfig,
  ImageManifest,
} from "./engine-bodies.js";
import type { ShownEvent } from "./events.js";
import type { FileRotateRequest, FileRotateResponse } from "./file-rotation.js";
import type { HostData, RelocateRequest, RelocateResponse } from "./host-data.js";
import type {
  DrainPlan,
  DrainPlanRequest,
  DrainRequest,
  HandoverRequest,
  RebootStatus,
  RebootUpdate,
} from "./maintenance.js";
import type { ManualFiles } from "./manual-files.js";
import type { MonitorRequest, MonitorStatus } from "./monitor.js";
import type {
  Network,
  NetworkCreateRequest,
  NetworkCreateResponse,
  NetworkEncryption,
  NetworkEncryptionRequest,
  NetworkInspect,
  NetworkPruneResponse,
  NetworkUpdateRequest,
} from "./network.js";
import type { Node, NodeDrainRequest, UncheckedNodeSpec } from "./node-spec.js";
import type { OneOffRequest, OneOffStatus } from "./one-off.js";
import type { FollowedOperation, Operation, OperationSummary } from "./operation.js";
import type { HostSummary, OverviewUpdate, StackSummary } from "./overview.js";
import type { ServiceExplanation, ServicePlan, TaskExplanation } from "./plan-and-explain.js";
import type { AdvanceSilence, Problem, ProblemList, SilenceRequest } from "./problem.js";
import type { RaftReport } from "./raft-report.js";
import type { RegistryAuth, RegistryLogin } from "./registry.js";
import type {
  DeploymentBegin,
  DeploymentEnd,
  DeploymentLease,
  DeploymentResult,
  ObjectRestore,
  RollbackPlan,
  RollbackRequest,
  ShownRelease,
} from "./release.js";
import type { IDResponse } from "./replies.js";
import type {
  RouteList,
  RouteMaintenanceRequest,
  RouteMaintenanceResponse,
  RouteProbe,
  RouteRetryRequest,
  RouteRetryResponse,
  RouteSwitch,
} from "./routes.js";
import type { Secret, SecretSpec } from "./secret.js";
import type { ServiceRevision } from "./service-history.js";
import type {
  JobRun,
  Service,
  ServiceCreateResponse,
  ServiceSpec,
  ServiceUpdateResponse,
} from "./service-spec.js";
import type { StackPlan, StackPlanRequest } from "./stack-plan.js";
import type { ClusterImage, ImageHosts } from "./stored-images.js";
import type { FromRepository, RestoredSwarm, RestorePlan } from "./swarm-restore.js";
import type {
  Swarm,
  SwarmInitRequest,
  SwarmJoinRequest,
  SwarmSpec,
  SwarmUnlockRequest,
  UnlockKeyResponse,
} from "./swarm-spec.js";
import type { SystemInfo, SystemVersion } from "./system.js";
import type { Task } from "./task.js";
import type { ClusterVolume, RevertPlan, VolumeCreateResponse, VolumeStatus } from "./volume.js";
import type { ShownWebhook, WebhookRequest, WebhookResult } from "./webhook.js";

/** The routes whose handlers are registered in `manager/api/server.ts`. */
export interface ServedRoutes {
  "GET /_ping": { download: true };
  "GET /version": { response: SystemVersion };
  "GET /info": { response: SystemInfo };
  "GET /dashboard": { download: true };
  "GET /dashboard/manual.json": { response: ManualFiles };
  "GET /dashboard/:id": { download: true };
  "GET /skep/v1/overview": { lines: OverviewUpdate };
  "GET /skep/v1/overview/hosts": { response: readonly HostSummary[] };
  "GET /skep/v1/overview/stacks": { response: readonly StackSummary[] };
  "GET /skep/v1/autoscaling": { response: readonly AutoscalingStatus[] };
  "GET /skep/v1/usage": { response: ClusterUsage };
  "GET /skep/v1/usage/history": { response: readonly UsagePoint[] };

  "GET /swarm": { response: Swarm };
  /** The response is the id of the node. */
  "POST /swarm/init": { body: SwarmInitRequest; response: string };
  "POST /swarm/join": { body: SwarmJoinRequest; response: undefined };
  "POST /swarm/leave": { response: undefined };
  "POST /swarm/update": { body: SwarmSpec; response: undefined };
  "GET /swarm/unlockkey": { response: UnlockKeyResponse };
  "POST /swarm/unlock": { body: SwarmUnlockRequest; response: undefined };
  "GET /skep/v1/state": { response: { sequence: number; stateHash: string } };
  "GET /skep/v1/swarm/raft": { response: RaftReport };
  "GET /skep/v1/swarm/backup": { download: true };
  "POST /skep/v1/swarm/restore": { upload: true; response: RestoredSwarm };
  "POST /skep/v1/swarm/restore/repository": FromRepository<RestoredSwarm>;
  "POST /skep/v1/swarm/restore/plan": { upload: true; response: RestorePlan };
  "POST /skep/v1/swarm/restore/repository/plan": FromRepository<RestorePlan>;
  "POST /skep/v1/swarm/restore/list": FromRepository<readonly ShownSnapshot[]>;

  "GET /skep/v1/client-certs": { response: readonly ShownClientCertificate[] };
  "POST /skep/v1/client-certs": {
    body: ClientCertificateRequest;
    response: IssuedClientCertificate;
  };
  "DELETE /skep/v1/client-certs/:id": { response: { Revoked: readonly string[] } };
  "GET /skep/v1/audit": { response: readonly ShownAuditEntry[] };
  "POST /skep/v1/audit": { body: unknown[]; response: undefined };
  "GET /skep/v1/operations": { response: readonly OperationSummary[] };
  "GET /skep/v1/operations/:id": { response: FollowedOperation };
  "POST /skep/v1/operations/:id/cancel": { response: undefined };
  "GET /skep/v1/problems": { response: ProblemList };
  "GET /skep/v1/problems/history": { response: readonly Problem[] };
  "POST /skep/v1/problems/:id/silence": {
    body: SilenceRequest;
    response: AdvanceSilence | Problem;
  };
  "GET /skep/v1/monitor": { response: MonitorStatus };
  "POST /skep/v1/monitor": { body: MonitorRequest; response: undefined };
  "DELETE /skep/v1/monitor": { response: undefined };
  "POST /skep/v1/monitor/test": { response: WebhookResult };
  "GET /skep/v1/webhooks": { response: readonly ShownWebhook[] };
  "POST /skep/v1/webhooks": { body: WebhookRequest; response: undefined };
  "DELETE /skep/v1/webhooks/:id": { response: undefined };
  "POST /skep/v1/webhooks/:id/test": { response: WebhookResult };

  "GET /nodes": { response: readonly Node[] };
  "GET /nodes/:id": { response: Node };
  "POST /nodes/:id/update": { body: UncheckedNodeSpec; response: undefined };
  "DELETE /nodes/:id": { response: undefined };
  "POST /skep/v1/nodes/:id/drain": { body: NodeDrainRequest; response: undefined };
  "POST /skep/v1/drain": { body: DrainRequest; response: { readonly ID: string } };
  "POST /skep/v1/nodes/:id/handover": { body: HandoverRequest; response: { readonly ID: string } };
  "POST /skep/v1/drain/plan": { body: DrainPlanRequest; response: DrainPlan };
  "GET /skep/v1/reboot": { response: RebootStatus };
  "POST /skep/v1/reboot": { body: RebootUpdate; response: undefined };
  "POST /skep/v1/nodes/:id/isolate": { body: IsolationRequest; response: undefined };
  "POST /skep/v1/nodes/:id/isolate/plan": { body: IsolationRequest; response: undefined };
  "GET /skep/v1/drill": { response: readonly Loss[] };
  "GET /skep/v1/drill/stacks": { response: StackSurvey };

  "GET /services": { response: readonly Service[] };
  "GET /services/:id": { response: Service };
  "GET /services/:id/logs": { download: true };
  "POST /services/create": { body: ServiceSpec; response: ServiceCreateResponse };
  "POST /services/:id/update": { body: ServiceSpec; response: ServiceUpdateResponse };
  "DELETE /services/:id": { response: undefined };
  "GET /skep/v1/services/:id/explain": { response: ServiceExplanation };
  "GET /skep/v1/services/:id/history": { response: readonly ServiceRevision[] };
  "POST /skep/v1/services/plan": { body: ServiceSpec; response: ServicePlan };
  "POST /skep/v1/services/:id/plan": { body: ServiceSpec; response: ServicePlan };
  "POST /skep/v1/services/:id/promote": { response: undefined };
  "POST /skep/v1/services/:id/abort": { response: undefined };
  "POST /skep/v1/services/:id/rebalance": { response: undefined };
  /** The response to a repeated request is empty if its run is not listed any more. */
  "POST /skep/v1/services/:id/run": { response: JobRun | undefined };
  "POST /skep/v1/services/:id/rollback": { response: ServiceUpdateResponse };
  "POST /skep/v1/services/:id/rollback/plan": { response: ServicePlan };
  "POST /skep/v1/one-offs": { body: OneOffRequest; response: { ID: string } };
  "GET /skep/v1/one-offs/:id": { response: OneOffStatus };
  "POST /skep/v1/one-offs/:id/renew": { response: undefined };
  "POST /skep/v1/one-offs/:id/start": { response: undefined };
  "POST /skep/v1/stacks/plan": { body: StackPlanRequest; response: StackPlan };
  /** Oldest first. */
  "GET /skep/v1/stacks/:id/releases": { response: readonly ShownRelease[] };
  "DELETE /skep/v1/stacks/:id/releases": { response: undefined };
  "POST /skep/v1/stacks/:id/rollback/plan": { body: RollbackRequest; response: RollbackPlan };
  /** The client chooses the id of its deployment, and may repeat each of these. */
  "POST /skep/v1/stacks/:id/deployments/:deployment/begin": {
    body: DeploymentBegin;
    response: DeploymentLease;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/renew": { response: undefined };
  "POST /skep/v1/stacks/:id/deployments/plan": { body: WantedRelease; response: DeploymentPlan };
  "POST /skep/v1/stacks/:id/deployments/:deployment/files": {
    body: FileUpload;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/start": {
    body: DeploymentStart;
    response: Operation;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/routes": {
    body: RouteSwitch;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/restore": {
    body: ObjectRestore;
    response: undefined;
  };
  "POST /skep/v1/stacks/:id/deployments/:deployment/end": {
    body: DeploymentEnd;
    response: DeploymentResult;
  };
  "GET /skep/v1/routes": { response: RouteList };
  "POST /skep/v1/routes/maintenance": {
    body: RouteMaintenanceRequest;
    response: RouteMaintenanceResponse;
  };
  "POST /skep/v1/routes/retry": { body: RouteRetryRequest; response: RouteRetryResponse };
  "GET /skep/v1/nodes/:id/route-probe": { response: RouteProbe };

  "GET /tasks": { response: readonly Task[] };
  "GET /tasks/:id": { response: Task };
  "GET /tasks/:id/logs": { download: true };
  "GET /skep/v1/tasks/:id/explain": { response: TaskExplanation };

  "GET /configs": { response: readonly Config[] };
  "GET /configs/:id": { response: Config };
  "POST /configs/create": { body: ConfigSpec; response: IDResponse };
  "POST /configs/:id/update": { body: ConfigSpec; response: undefined };
  "DELETE /configs/:id": { response: undefined };
  "POST /skep/v1/configs/:id/rotate": { body: FileRotateRequest; response: FileRotateResponse };
  "GET /secrets": { response: readonly Secret[] };
  "GET /secrets/:id": { response: Secret };
  "POST /secrets/create": { body: SecretSpec; response: IDResponse };
  "POST /secrets/:id/update": { body: SecretSpec; response: undefined };
  "DELETE /secrets/:id": { response: undefined };
  "POST /skep/v1/secrets/:id/rotate": { body: FileRotateRequest; response: FileRotateResponse };

  "GET /skep/v1/registries": { response: readonly RegistryLogin[] };
  "POST /skep/v1/registries/login": { body: RegistryAuth; response: undefined };
  "DELETE /skep/v1/registries/:id": { response: undefined };
  "GET /skep/v1/images": { response: readonly ClusterImage[] };
  "DELETE /skep/v1/images": { response: undefined };
  "GET /skep/v1/image-hosts": { response: ImageHosts };

  "GET /networks": { response: readonly Network[] };
  "GET /networks/:id": { response: NetworkInspect };
  "POST /networks/create": { body: NetworkCreateRequest; response: NetworkCreateResponse };
  "POST /networks/prune": { response: NetworkPruneResponse };
  "DELETE /networks/:id": { response: undefined };
  "POST /skep/v1/networks/:id/update": { body: NetworkUpdateRequest; response: undefined };
  "GET /skep/v1/networks/:id/encryption": { response: NetworkEncryption };
  "POST /skep/v1/networks/:id/encryption": { body: NetworkEncryptionRequest; response: undefined };

  "GET /skep/v1/volumes": { response: readonly ClusterVolume[] };
  "GET /skep/v1/volumes/:id": { response: VolumeStatus };
  "GET /skep/v1/volumes/:id/content": { download: true };
  "POST /skep/v1/volumes/:id/content": { upload: true; response: VolumeCreateResponse };
  "DELETE /skep/v1/volumes/:id": { response: undefined };
  "DELETE /skep/v1/volumes/:id/copies/:copy": { response: undefined };
  "POST /skep/v1/volumes/:id/move": { response: BegunOperation };
  "GET /skep/v1/volumes/:id/revert/plan": { response: RevertPlan };
  "POST /skep/v1/volumes/:id/revert": { response: BegunOperation };
  "POST /skep/v1/volumes/:id/assign": { response: BegunOperation };
  "POST /skep/v1/volumes/:id/cancel": { response: undefined };
  "GET /skep/v1/host-data": { response: readonly HostData[] };
  "POST /skep/v1/services/relocate": { body: RelocateRequest; response: RelocateResponse };
  "GET /skep/v1/volume-status": { response: readonly VolumeStatus[] };
  "GET /skep/v1/volume-operations/:id": { response: OperationStatus };
  "GET /skep/v1/backups": { response: BackupList };
  "POST /skep/v1/backups/:id/run": { response: BegunOperation };
  "GET /skep/v1/backups/:id/restore/plan": { response: OperationPreview };
  "POST /skep/v1/backups/:id/restore": { response: BegunOperation };
  "POST /skep/v1/backups/:id/verify": { response: BegunOperation };
  "POST /skep/v1/backups/:id/restore-beside": { response: BegunOperation };
  "POST /skep/v1/backups/:id/replace": { response: BegunOperation };
  "POST /skep/v1/backups/:id/verify-archive": { response: BegunOperation };
  "POST /skep/v1/backups/:id/archive": {
    body: ArchiveRequest;
    response: FileRotateResponse & { readonly Address: string };
  };
  "DELETE /skep/v1/backups/:id/archive": { response: FileRotateResponse };
  "POST /skep/v1/backups/:id/cancel": { response: undefined };
  "POST /skep/v1/backup-repository": { body: RepositoryRequest; response: BegunOperation };
  "POST /skep/v1/backup-repository/refresh": { response: BegunOperation };
  "POST /skep/v1/backup-repository/rotate-key": { response: BegunOperation };
  "DELETE /skep/v1/backup-repository": { response: undefined };
}

/**
 * The routes that `manager/api/api-frontend.ts` passes on: to the monitoring, an engine, another node or
 * the cluster's registry. Only those that our clients use or that have a role of their own are listed.
 */
interface PassedRoutes {
  "GET /healthz": { download: true };
  "GET /readyz": { download: true };
  "GET /metrics": { download: true };
  "GET /events": { lines: ShownEvent };
  "GET /system/df": { response: unknown };
  "GET /volumes": { response: unknown };
  "GET /volumes/:id": { response: unknown };

  "GET /containers/json": { response: readonly ContainerSummary[] };
  "GET /containers/:id/json": { response: ContainerInspect };
  "GET /containers/:id/logs": { download: true };
  "GET /containers/:id/stats": { lines: unknown };
  "GET /containers/:id/top": { response: unknown };
  "GET /containers/:id/archive": { download: true };
  "PUT /containers/:id/archive": { upload: true; response: undefined };
  "GET /containers/:id/changes": { response: unknown };
  "GET /containers/:id/export": { download: true };
  "POST /containers/:id/attach": { connection: true };
  "POST /containers/:id/exec": { body: ExecConfig; response: { Id: string } };
  "POST /containers/:id/kill": { response: undefined };
  "POST /containers/:id/resize": { response: undefined };
  "POST /containers/:id/restart": { response: undefined };
  "POST /containers/:id/wait": { response: unknown };
  "POST /skep/v1/containers/:id/connect": { connection: true };
  "POST /skep/v1/containers/:id/probe": { response: ProbeResponse };
  "GET /exec/:id/json": { response: ExecInspect };
  "POST /exec/:id/resize": { response: undefined };
  /** With `Detach`, the request does not become a connection to the process. */
  "POST /exec/:id/start": { body: ExecStartConfig; connection: true; response: undefined };
  "GET /skep/v1/exec/:id/ws": { connection: true };

  "POST /auth": { body: RegistryAuth; response: { IdentityToken?: string } | undefined };
  "GET /distribution/*name/json": { response: DistributionInspect };
  "GET /images/json": { response: unknown };
  "GET /images/*name/history": { response: unknown };
  "GET /images/*name/json": { response: unknown };
  "POST /skep/v1/nodes/:id/build": { upload: true; lines: EngineProgress };
  "POST /skep/v1/nodes/:id/push": { lines: EngineProgress };
  "GET /v2/*name/blobs/*digest": { download: true };
  "POST /v2/*name/blobs/uploads/": { upload: true; response: undefined };
  "GET /v2/*name/manifests/*reference": { response: ImageManifest };
  "PUT /v2/*name/manifests/*reference": { upload: true; response: undefined };
}

export interface ApiRoutes extends ServedRoutes, PassedRoutes {}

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
