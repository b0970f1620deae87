/** Checks the readiness settings of a service against its routes, its mode and the nodes. */
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { nodeHostname, readableFormat } from "../../../../../shared/model/node.js";
import {
  hasReadinessSettings,
  READINESS_FORMAT,
  readinessCheck,
  routePortsOf,
} from "../../../../../shared/model/readiness.js";
import { routesOf } from "../../../../../shared/model/route.js";
import { distinctPorts } from "../../../../../shared/model/route-ports.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import { isJob, type Service } from "../../../../../shared/model/service.js";
import { READY } from "../../../../../shared/model/settings/table/ready.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @throws InvalidArgumentError */
export function checkReadiness(spec: ServiceSpec): void {
  const { path, port } = READY.read(spec.TaskTemplate?.ContainerSpec?.Labels);
  if (path === undefined || port !== undefined || isJob(spec) || isScheduled(spec)) return;
  const portCount = distinctPorts(routePortsOf(spec)).length;
  const isH2c = routesOf(spec).some(
    ({ target }) => target.kind === "tasks" && target.protocol === "h2c",
  );
  if (portCount === 1 && !isH2c) return;
  const why = portCount > 1 ? "its routes have several" : "it has no route with HTTP/1.1";
  throw new InvalidArgumentError(
    `the readiness path ${path} of the service needs a port, because ${why}: add --ready-port, or port to x-ready`,
  );
}

export function readinessWarnings(
  view: StoreView,
  { frame }: Service,
  template: TaskSpec,
): string[] {
  if (!hasReadinessSettings(template)) return [];
  if (isJob(frame) || isScheduled(frame)) return ["the readiness check of a job is ignored."];
  if (readinessCheck(template, routePortsOf(frame)) === undefined)
    return ["its readiness settings are ignored without a command, a port or a route."];
  const earlier = view
    .nodes()
    .filter((node) => node.description && readableFormat(node) < READINESS_FORMAT);
  if (earlier.length === 0) return [];
  return [
    `its readiness is not checked on ${earlier.map(nodeHostname).join(", ")}, until Skep is upgraded there.`,
  ];
}
