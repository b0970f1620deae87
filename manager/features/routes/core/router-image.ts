/**
 * Which image the routers run. An upgrade of Skep must not take headers with underscores from an
 * application, so a cluster that has routed with the former default keeps it until an administrator
 * updates the routers.
 */
import { canarySettings } from "../../../../shared/model/canary.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { DEFAULT_ROUTER_IMAGE, FORMER_ROUTER_IMAGE } from "../../../../shared/model/router.js";
import type { Service } from "../../../../shared/model/service.js";
import { chosenRouterImage } from "../../../../shared/model/settings/table/router.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { routerService } from "./claimed-routes.js";

export const IMAGE_RECORD = { kind: "router-image", key: "default", facts: {} } as const;

const FORMER_IMAGE_WARNING =
  `the routers run ${FORMER_ROUTER_IMAGE}, which is open to a denial of service over TLS without a login (CVE-2026-32283). ` +
  `Skep has not updated them, because the newer Caddy drops request headers that have an underscore in their name (${docsCommand("route-details headers-with-underscores")}). ` +
  `If no application needs such headers, run \`skep router update --image ${DEFAULT_ROUTER_IMAGE}\``;

export function routerImage(view: StoreView): string {
  return chosenRouterImage(view.cluster()?.spec) ?? defaultRouterImage(view);
}

/** The image of the routers while the cluster's settings name none. */
export function defaultRouterImage(view: StoreView): string {
  // This takes precedence over the record, which a leader of an earlier release ignores.
  const rolledOut = rolledOutImage(view);
  if (rolledOut === DEFAULT_ROUTER_IMAGE || rolledOut === FORMER_ROUTER_IMAGE) return rolledOut;
  if (findRecord(view, IMAGE_RECORD.kind, IMAGE_RECORD.key)) return DEFAULT_ROUTER_IMAGE;
  if (view.cluster()?.hasRouted === true) return FORMER_ROUTER_IMAGE;
  // The first router gets the new image only if the cluster can store the record.
  return isReadableByManagers(view, RECORDS_FORMAT) ? DEFAULT_ROUTER_IMAGE : FORMER_ROUTER_IMAGE;
}

/** An image that an administrator has chosen gets no warning. */
export function routerImageWarnings(view: StoreView): string[] {
  if (routerService(view) === undefined) return [];
  if (chosenRouterImage(view.cluster()?.spec) !== undefined) return [];
  return defaultRouterImage(view) === FORMER_ROUTER_IMAGE ? [FORMER_IMAGE_WARNING] : [];
}

export function canaryHeaderWarnings(view: StoreView, { frame }: Service): string[] {
  const name = canarySettings(frame).header?.name ?? "";
  if (!name.includes("_") || routerImage(view) === FORMER_ROUTER_IMAGE) return [];
  return [
    `the header ${name} does not reach the canaries, because Caddy 2.11.4 and later drop headers with an underscore in their name.`,
  ];
}

/**
 * The image that the routers run. It is undefined without a router, and while an update may still
 * fail and be undone.
 */
function rolledOutImage(view: StoreView): string | undefined {
  const service = routerService(view);
  if (service === undefined) return undefined;
  const wasUpdated = service.previous !== undefined;
  if (wasUpdated && service.update?.state !== "completed") return undefined;
  return view.revision(service.id, service.revision)?.template.ContainerSpec?.Image;
}
