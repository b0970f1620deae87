/** Makes the table that routers serve from the state. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { canaryRevision, canarySettings } from "../../../shared/model/canary.js";
import { routeAddress, routeLimits } from "../../../shared/model/route.js";
import type {
  Maintenance,
  RouteTable,
  ServedCertificate,
  ServedRoute,
} from "../../../shared/model/route-table.js";
import type { Service } from "../../../shared/model/service.js";
import { routerSettings } from "../../../shared/model/settings/table/router.js";
import type { StoreView } from "../../store/core/view.js";
import { privateText } from "../../store/records/private-text.js";
import { routeCertificates } from "./certificates/route-certificates.js";
import { claimedRoutes } from "./core/claimed-routes.js";
import { formerPorts } from "./core/former-ports.js";
import { type MaintenanceRecord, maintenancesByRoute } from "./core/maintenances.js";
import { withdrawnRouters } from "./core/withdrawn-routers.js";
import { floatingGroups } from "./floating/core/floating-groups.js";
import { isInvalidPunycode, readRouteFiles } from "./route-files.js";

export function routeTable(
  view: StoreView,
  wallMs: number,
): RouteTable & { readonly lacksLocalCertificate: boolean } {
  const available = routeCertificates(view, wallMs);
  const certificates = new Map<string, ServedCertificate>();
  const claimed = claimedRoutes(view);
  const services = new Set(claimed.map(({ service }) => service));
  const former = new Map([...services].map((service) => [service.id, formerPorts(view, service)]));
  const maintenances = maintenancesByRoute(view);
  const shown = new Set<MaintenanceRecord>();
  const servable = claimed.filter(
    ({ owner, route }) => owner === undefined && !isInvalidPunycode(route),
  );
  const routes = servable.map(({ route, service }): ServedRoute => {
    const { host, path, target, tls } = route;
    const { chainPem = "", id, keyPem = "" } = available.of(route).served ?? {};
    if (id !== undefined) certificates.set(id, { id, chainPem, keyPem });
    const ports = former.get(service.id)?.get(routeAddress(route));
    const maintenance = maintenances.get(routeAddress(route));
    if (maintenance !== undefined) shown.add(maintenance);
    const served = {
      host,
      path,
      serviceId: service.id,
      scheme: tls.kind === "off" ? "http" : "https",
      ...(id !== undefined && { certificateId: id }),
      ...(ports && { formerPorts: ports }),
      ...routeLimits(route, service.frame),
      ...(maintenance && { maintenanceId: maintenance.uid }),
    } as const;
    try {
      return { ...served, target, ...readRouteFiles(view, route), ...canaryOf(service) };
    } catch (cause) {
      if (!(cause instanceof InvalidArgumentError)) throw cause;
      return { ...served, target: { kind: "closed" } };
    }
  });
  const withdrawn = withdrawnRouters(view);
  const settings = routerSettings(view.cluster()?.spec);
  return {
    lacksLocalCertificate: claimed.some(
      ({ route }) => route.tls.kind === "local" && available.of(route).served === undefined,
    ),
    sequence: view.sequence,
    hasAccessLog: settings.accessLog === "on",
    routes,
    certificates: [...certificates.values()],
    ...(shown.size > 0 && { maintenances: [...shown].map(servedMaintenance) }),
    floating: floatingGroups(view, settings),
    challengeSuffix: available.challengeSuffix,
    // The visitors of a single host have nowhere else to go.
    drainDelayMs: view.nodes().length > 1 ? settings.drainDelay : 0,
    trustedProxies: settings.trustedProxies,
    ...(withdrawn.length > 0 && { withdrawnRouters: withdrawn }),
  };
}

function servedMaintenance(record: MaintenanceRecord): Maintenance {
  const { allowed, retryAfterS } = record.facts;
  const page = privateText(record);
  return { id: record.uid, retryAfterS, allowed, ...(page !== "" && { page }) };
}

function canaryOf(service: Service): Pick<ServedRoute, "canary"> {
  const revision = canaryRevision(service);
  if (revision === undefined) return {};
  const { header, share = 0 } = canarySettings(service.frame);
  return { canary: { revision, share, ...(header && { header }) } };
}
