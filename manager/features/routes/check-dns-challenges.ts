/** Keeps the settings of DNS challenges, their secret and the routes with wildcards consistent. */
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import {
  InvalidArgumentError,
  PermissionDeniedError,
} from "../../../shared/errors/cluster-error.js";
import type { Route } from "../../../shared/model/route.js";
import { ROUTER_LABELS, routerSettings } from "../../../shared/model/settings/table/router.js";
import type { StoreEvent } from "../../store/core/change.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { readDnsCredentials } from "./certificates/dns/dns-credentials.js";
import { claimedRoutes } from "./core/claimed-routes.js";

/** @param spec the cluster's next one @throws InvalidArgumentError, FailedPreconditionError */
export function checkDnsSettings(view: StoreView, spec: SwarmSpec): void {
  const present = view.cluster()?.spec;
  const labels = Object.values(ROUTER_LABELS).filter((label) =>
    label.startsWith(ROUTER_LABELS.acmeDns),
  );
  if (labels.every((label) => spec.Labels?.[label] === present?.Labels?.[label])) return;
  checkReadableByManagers(view, RECORDS_FORMAT);
  const { acmeDns, acmeDnsCredentials, acmeDnsDomains } = routerSettings(spec);
  checkCredentials(view, acmeDnsCredentials);
  if (acmeDns !== "") return;
  if (acmeDnsCredentials !== "" || acmeDnsDomains.length > 0)
    throw new InvalidArgumentError(
      "the credentials and domains of DNS challenges need a provider: set --acme-dns, or remove them too",
    );
  const user = claimedRoutes(view).find(({ route }) => needsProvider(route));
  if (user)
    throw new InvalidArgumentError(`the certificate of ${user.route.host} needs a DNS provider`);
}

/** @throws InvalidArgumentError */
export function checkWildcard(view: StoreView, route: Route): void {
  if (!needsProvider(route) || routerSettings(view.cluster()?.spec).acmeDns !== "") return;
  throw new InvalidArgumentError(
    `the wildcard ${route.host} needs a DNS challenge: set a provider with skep router update --acme-dns PROVIDER, or add cert=SECRET or tls=local`,
  );
}

/**
 * The variables direct a program on a manager's network, which operators could not start themselves.
 * @param view the state after the changes
 * @throws InvalidArgumentError, PermissionDeniedError
 */
export function checkDnsSecret(
  view: StoreView,
  changes: readonly StoreEvent[],
  role: ClientRole,
): void {
  const name = view.cluster()?.spec.Labels?.[ROUTER_LABELS.acmeDnsCredentials];
  if (!name) return;
  const isOfSecret = ({ after, before, type }: StoreEvent): boolean =>
    type === "secret" &&
    [before, after].some((secret) => secret?.spec.Name?.toLowerCase() === name.toLowerCase());
  if (!changes.some(isOfSecret)) return;
  const use = `secret '${name}' is in use for DNS challenges`;
  if (view.secretByName(name) === undefined)
    throw new InvalidArgumentError(`${use}; see skep router update --acme-dns-credentials SECRET`);
  if (role !== "admin") throw new PermissionDeniedError(`${use}, so a change needs the role admin`);
  checkCredentials(view, name);
}

function checkCredentials(view: StoreView, name: string): void {
  const read = readDnsCredentials(view, name);
  if (typeof read === "string")
    throw new InvalidArgumentError(`invalid credentials for DNS challenges: ${read}`);
}

function needsProvider({ host, tls }: Route): boolean {
  return tls.kind === "acme" && host.startsWith("*");
}
