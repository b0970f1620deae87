/** Checks a client's changes against the routes of the cluster, in the state after these changes. */
import { MIB } from "../../../shared/core/bytes.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { invalidServiceLabel } from "../../../shared/errors/invalid-field.js";
import { canaryRevision } from "../../../shared/model/canary.js";
import { FLOATING_SERVICE, isKeepalived } from "../../../shared/model/floating-address.js";
import type { SecretId } from "../../../shared/model/ids.js";
import { PREDEFINED_NETWORKS } from "../../../shared/model/network.js";
import { checkNotReserved } from "../../../shared/model/reserved-secrets.js";
import {
  isRouted,
  parseRoute,
  type Route,
  routeAddress,
  routesOf,
  routeTexts,
  tlsOption,
} from "../../../shared/model/route.js";
import { isRouter, ROUTER_SERVICE } from "../../../shared/model/router.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { ROUTES_MAX } from "../../../shared/model/settings/table/route.js";
import { ROUTE_LIMITS } from "../../../shared/model/settings/table/route-limits.js";
import { stackOf } from "../../../shared/model/stack.js";
import type { StoreEvent } from "../../store/core/change.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { checkOwnCertificate } from "./certificates/route-certificates.js";
import { checkWildcard } from "./check-dns-challenges.js";
import {
  chosenOwners,
  type ClaimedRoute,
  claimedRoutes,
  routerService,
  takenPort,
} from "./core/claimed-routes.js";
import {
  formatOfRoutes,
  hasNewerUserNames,
  LIMITS_AND_MAINTENANCE_FORMAT,
  STICKY_FORMAT,
} from "./core/route-formats.js";
import { isInvalidPunycode, readRouteFiles } from "./route-files.js";

/** The table of routes is one message, which also has a certificate for each name. */
const FILES_BYTES_MAX = 4 * MIB;

/** Removals, and the changes of secrets and configs. @throws InvalidArgumentError */
export function checkRouterObjects(
  view: StoreView,
  changes: readonly StoreEvent[],
  wallMs: number,
): void {
  const names = new Set<string>();
  for (const { after, before, type } of changes) {
    if (type === "service" && isRouter(before?.frame)) refuseRouter();
    if (type === "service" && isKeepalived(before?.frame)) refuseKeepalived();
    if (type !== "secret" && type !== "config") continue;
    for (const file of [before, after])
      if (file !== undefined) names.add(`${type} ${file.spec.Name ?? ""}`.toLowerCase());
  }
  if (names.size === 0) return;
  checkRemovedFiles(view, changes);
  const all = claimedRoutes(view);
  if (all.some(({ route }) => filesOf(route).some((name) => names.has(name)))) checkSize(view, all);
  for (const { route, service } of all)
    if (filesOf(route).some((name) => names.has(name))) checkFiles(view, route, service, wallMs);
}

/**
 * What a service has already is not checked again, so that it can still be scaled.
 * @param unread the ids of the secrets and configs whose data a dry run does not have
 * @throws ClusterError
 */
export function checkServiceRoutes(
  view: StoreView,
  after: Service,
  before: Service | undefined,
  unread: ReadonlySet<string>,
): void {
  const { frame } = after;
  if (isRouter(frame) || (before === undefined && frame.Name?.toLowerCase() === ROUTER_SERVICE))
    refuseRouter();
  if (
    isKeepalived(frame) ||
    (before === undefined && frame.Name?.toLowerCase() === FLOATING_SERVICE)
  )
    refuseKeepalived();
  const { ContainerSpec, Networks = [] } = view.revision(after.id, after.revision)?.template ?? {};
  for (const { SecretID = "" } of ContainerSpec?.Secrets ?? [])
    checkNotReserved(view.secret(SecretID as SecretId)?.spec.Name);
  if (
    takenPort(view, frame) !== undefined &&
    claimedRoutes(view).length > 0 &&
    takenPort(view, before?.frame) === undefined
  )
    refuse(
      `port ${takenPort(view, frame) ?? ""} cannot be published: the router uses it while routes exist; give the service a route instead`,
    );
  const [{ Target: network = "" } = {}] = Networks;
  if (isRouted(frame) && PREDEFINED_NETWORKS.includes(network))
    refuse(
      `a service on the network ${network} cannot have a route: routers reach tasks on overlay networks`,
    );
  checkLimits(view, after, before);
  const known = new Set(routeTexts(before?.frame.Labels));
  const texts = routeTexts(frame.Labels).filter((text) => !known.has(text));
  const added = texts.map(parseRoute);
  if (added.length > 0) checkReadableByManagers(view, formatOfRoutes(texts));
  if (added.length > 0) checkClaims(view, added, after, before);
  for (const route of added)
    checkFiles(view, withoutUnread(view, route, unread), after, after.updatedAtMs);
}

function checkLimits(view: StoreView, { frame }: Service, before: Service | undefined): void {
  for (const label of Object.values(ROUTE_LIMITS.labels)) {
    const value = frame.Labels?.[label];
    if (value === undefined || value === before?.frame.Labels?.[label]) continue;
    if (!isRouted(frame))
      throw invalidServiceLabel(label, "it needs a route, because only routers apply it");
    checkReadableByManagers(view, LIMITS_AND_MAINTENANCE_FORMAT);
  }
}

/** Services that share a host name change its certificate one after the other, so they may differ then. */
function checkClaims(
  view: StoreView,
  added: readonly Route[],
  service: Service,
  before: Service | undefined,
): void {
  const hosts = new Set(routesOf(before?.frame).map(({ host }) => host));
  checkRouterCanStart(view);
  const all = claimedRoutes(view);
  if (all.length > ROUTES_MAX)
    refuse(`a cluster can have ${ROUTES_MAX} routes, and this would make ${all.length}`);
  checkSize(view, all);
  const byAddress = new Map<string, ClaimedRoute[]>();
  // For each host, one route of each certificate that the added routes must agree with.
  const certificates = new Map<string, Map<string, ClaimedRoute>>();
  const moving = chosenOwners(view, stackOf(service));
  for (const claim of all) {
    const { address } = claim;
    const { host } = claim.route;
    const isSibling =
      claim.service.id !== service.id && stackOf(claim.service) === stackOf(service);
    if (isSibling && moving.has(address)) continue;
    const sameAddress = byAddress.get(address);
    if (sameAddress === undefined) byAddress.set(address, [claim]);
    else sameAddress.push(claim);
    if (claim.service.id !== service.id && hosts.has(host)) continue;
    const ofHost = certificates.get(host) ?? new Map<string, ClaimedRoute>();
    certificates.set(host, ofHost.set(tlsOption(claim.route), claim));
  }
  for (const route of added) {
    checkWildcard(view, route);
    if (isInvalidPunycode(route))
      refuse(`the host name ${route.host} is not a valid international name`);
    const same = byAddress.get(routeAddress(route)) ?? [];
    const other = same.find((claim) => claim.service.id !== service.id)?.service;
    if (other !== undefined)
      refuse(
        `the route ${routeAddress(route)} is already in use by service ${serviceName(other.frame)}; to move it, remove it there first`,
      );
    if (same.length > 1) refuse(`the route ${routeAddress(route)} is given twice`);
    const differing = [...(certificates.get(route.host)?.values() ?? [])].find(
      (claim) => tlsOption(claim.route) !== tlsOption(route),
    );
    if (differing !== undefined)
      refuse(
        `the routes of ${route.host} share one certificate, but ${routeAddress(route)} has ${tlsOption(route)}, and ${routeAddress(differing.route)} of service ${serviceName(differing.service.frame)} has ${tlsOption(differing.route)}`,
      );
  }
}

/** The routes to which an abort of canaries returns count too. */
function checkRemovedFiles(view: StoreView, changes: readonly StoreEvent[]): void {
  for (const { after, before, type } of changes) {
    if ((type !== "secret" && type !== "config") || after !== undefined) continue;
    const name = before?.spec.Name ?? "";
    const isUser = (service: Service): boolean =>
      [service.frame, canaryRevision(service) === undefined ? undefined : service.previous?.frame]
        .flatMap((frame) => routesOf(frame).flatMap(filesOf))
        .includes(`${type} ${name.toLowerCase()}`);
    const user = view.services().find(isUser);
    if (user !== undefined)
      refuse(`${type} '${name}' is in use by a route of the service ${serviceName(user.frame)}`);
  }
}

function checkSize(view: StoreView, all: readonly ClaimedRoute[]): void {
  const routes = all.map(({ route }) => route);
  const certificates = new Set(
    routes
      .map(({ tls }) => tls)
      .filter((tls) => tls.kind === "own")
      .map(({ secret }) => secret),
  );
  const files = [
    ...[...certificates].map((name) => view.secretByName(name)),
    ...routes.flatMap(({ auth = "", caddy = "" }) => [
      view.secretByName(auth),
      view.configByName(caddy),
    ]),
  ];
  if (
    files.reduce((sum, file) => sum + Buffer.byteLength(file?.data ?? "", "base64"), 0) >
    FILES_BYTES_MAX
  )
    refuse(
      `the secrets and configs of all routes together cannot exceed ${FILES_BYTES_MAX / MIB} MiB`,
    );
}

function checkRouterCanStart(view: StoreView): void {
  if (routerService(view) !== undefined) return;
  if (view.serviceByName(ROUTER_SERVICE) !== undefined)
    refuse(`routes need the name ${ROUTER_SERVICE} for the router, and another service has it`);
  for (const { frame } of view.services()) {
    const port = takenPort(view, frame);
    if (port !== undefined)
      refuse(
        `routes need port ${port} for the router, and service ${serviceName(frame)} publishes it`,
      );
  }
}

function checkFiles(view: StoreView, route: Route, { frame }: Service, wallMs: number): void {
  checkNotReserved(route.auth);
  if (route.tls.kind === "own") checkNotReserved(route.tls.secret);
  try {
    const { accounts = [] } = readRouteFiles(view, route);
    if (hasNewerUserNames(accounts)) checkReadableByManagers(view, STICKY_FORMAT);
    if (route.tls.kind === "own") checkOwnCertificate(view, route, wallMs);
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    refuse(
      `the route ${routeAddress(route)} of service ${serviceName(frame)} would not work: ${cause.message}`,
    );
  }
}

function withoutUnread(view: StoreView, route: Route, unread: ReadonlySet<string>): Route {
  const { auth, caddy, tls, ...rest } = route;
  const isRead = (file: { readonly id: string } | undefined): boolean =>
    !unread.has(file?.id ?? "");
  return {
    ...rest,
    tls: tls.kind !== "own" || isRead(view.secretByName(tls.secret)) ? tls : { kind: "off" },
    ...(auth !== undefined && isRead(view.secretByName(auth)) && { auth }),
    ...(caddy !== undefined && isRead(view.configByName(caddy)) && { caddy }),
  };
}

function filesOf({ auth, caddy, tls }: Route): string[] {
  const names: string[] = [];
  if (auth !== undefined) names.push(`secret ${auth}`);
  if (tls.kind === "own") names.push(`secret ${tls.secret}`);
  if (caddy !== undefined) names.push(`config ${caddy}`);
  return names.map((name) => name.toLowerCase());
}

function refuseRouter(): never {
  refuse(
    `the cluster itself keeps the service ${ROUTER_SERVICE} while routes exist; change it with skep router update`,
  );
}

function refuseKeepalived(): never {
  refuse(
    `the cluster itself keeps the service ${FLOATING_SERVICE} for floating IP addresses; change them with skep router update`,
  );
}

function refuse(problem: string): never {
  throw new InvalidArgumentError(problem);
}
