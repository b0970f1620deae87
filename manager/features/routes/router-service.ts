/**
 * The service of the router as the cluster's settings define it, and the change that makes it so.
 */
import { SECOND_NS } from "../../../shared/core/time.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { routesOf } from "../../../shared/model/route.js";
import {
  ADMIN_SOCKET,
  ROUTER_FOLDER,
  ROUTER_MARK,
  ROUTER_SERVICE,
} from "../../../shared/model/router.js";
import {
  type RouterSettings,
  routerSettings,
} from "../../../shared/model/settings/table/router.js";
import { planOwnService } from "../../orchestration/own-services/own-service.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { isMovingRoutes, routerService } from "./core/claimed-routes.js";
import { routerImage } from "./core/router-image.js";

/**
 * @param newId the id of the service, if it is created
 * @returns undefined if nothing has to change
 */
export function planRouter(view: StoreView, newId: ServiceId, atMs: number): Change | undefined {
  const present = routerService(view);
  const hasRoutes = view.services().some(({ frame }) => routesOf(frame).length > 0);
  const isNeeded = hasRoutes || (present !== undefined && isMovingRoutes(view));
  if (!isNeeded) return present && { kind: "remove-service", serviceId: present.id };
  const spec = routerSpec(routerImage(view), routerSettings(view.cluster()?.spec));
  return planOwnService(view, present, spec, { newId, atMs });
}

/**
 * On the host's network, Caddy sees the addresses of clients and reaches tasks through the host's
 * gateways. Two routers can share the ports, so an update starts the new router first. If that
 * router fails, the update pauses.
 */
function routerSpec(image: string, { constraints }: RouterSettings): ServiceSpec {
  return {
    Name: ROUTER_SERVICE,
    Labels: { [ROUTER_MARK]: "true" },
    Mode: { Global: {} },
    UpdateConfig: {
      Parallelism: 1,
      Order: "start-first",
      FailureAction: "pause",
      Monitor: 5 * SECOND_NS,
    },
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        Command: ["caddy", "run"],
        Dir: ROUTER_FOLDER,
        Env: [
          `CADDY_ADMIN=unix/${ROUTER_FOLDER}/${ADMIN_SOCKET}`,
          `XDG_CONFIG_HOME=${ROUTER_FOLDER}`,
          `XDG_DATA_HOME=${ROUTER_FOLDER}`,
        ],
        User: "0",
        ReadOnly: true,
        CapabilityDrop: ["ALL"],
        CapabilityAdd: ["CAP_NET_BIND_SERVICE"],
        Privileges: { NoNewPrivileges: true },
        // Images that check Caddy's administration on its usual port would never become healthy.
        Healthcheck: { Test: ["NONE"] },
        StopGracePeriod: 30 * SECOND_NS,
      },
      Networks: [{ Target: "host" }],
      Placement: { Constraints: ["node.router==supported", ...constraints] },
      RestartPolicy: { Delay: SECOND_NS },
    },
  };
}
