/** The service of the router as the cluster's settings define it, and the change that makes it so. */
import { SECOND_NS } from "../../shared/core/time.js";
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { compareRevisions, revisionHash } from "../../shared/model/revision.js";
import { routesOf } from "../../shared/model/route.js";
import {
  ADMIN_SOCKET,
  ROUTER_FOLDER,
  ROUTER_MARK,
  ROUTER_SERVICE,
} from "../../shared/model/router.js";
import { type RouterSettings, routerSettings } from "../../shared/model/settings/table/router.js";
import { nextRevision } from "../orchestration/orchestrator/core/updater/restore-revision.js";
import type { Change } from "../store/core/change.js";
import type { StoreView } from "../store/core/view.js";
import { isMovingRoutes, routerService } from "./core/claimed-routes.js";

/** @param newId for the service, if it is created @returns undefined if nothing has to change */
export function planRouter(view: StoreView, newId: ServiceId, atMs: number): Change | undefined {
  const present = routerService(view);
  if (
    !view.services().some(({ frame }) => routesOf(frame).length > 0) &&
    !(present && isMovingRoutes(view))
  )
    return present && { kind: "remove-service", serviceId: present.id };
  const { TaskTemplate: template, ...frame } = completeServiceSpec(
    routerSpec(routerSettings(view.cluster()?.spec)),
  );
  const stored = { createdAtMs: atMs, template, hash: revisionHash(template) };
  if (present === undefined) {
    if (view.serviceByName(ROUTER_SERVICE) !== undefined) return undefined;
    const service = {
      id: newId,
      version: 0,
      createdAtMs: atMs,
      updatedAtMs: atMs,
      frame,
      revision: 1,
    };
    return {
      kind: "create-service",
      service,
      revision: { ...stored, serviceId: newId, number: 1 },
    };
  }
  const { id: serviceId } = present;
  const number = nextRevision(view, serviceId, present.revision);
  const newRevision = { ...stored, serviceId, number };
  if (compareRevisions(view.revision(serviceId, present.revision), newRevision) === "none")
    return undefined;
  const previous = { frame: present.frame, revision: present.revision };
  return { kind: "update-service", serviceId, frame, revision: number, newRevision, previous };
}

/**
 * On the host's network, Caddy sees the addresses of clients and reaches tasks through the host's gateways.
 * Two of them can share the ports, so an update starts the new one first; one that fails pauses it.
 */
function routerSpec({ constraints, image }: RouterSettings): ServiceSpec {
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
