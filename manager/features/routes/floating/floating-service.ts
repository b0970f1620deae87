/** The service that runs keepalived beside each router while the cluster has floating addresses. */
import { SECOND_NS } from "../../../../shared/core/time.js";
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import {
  FLOATING_SERVICE,
  KEEPALIVED_CONFIG,
  KEEPALIVED_FOLDER,
  VRRP_PID_FILE,
} from "../../../../shared/model/floating-address.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { ROUTER_MARK } from "../../../../shared/model/router.js";
import {
  type RouterSettings,
  routerSettings,
} from "../../../../shared/model/settings/table/router.js";
import { planOwnService } from "../../../orchestration/own-services/own-service.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { routerService } from "../core/claimed-routes.js";
import { floatingConstraints, floatingService } from "./core/floating-groups.js";

const CONFIG = `--use-file=${KEEPALIVED_FOLDER}/${KEEPALIVED_CONFIG}`;

/**
 * keepalived ignores what it cannot use, such as a health check whose program is missing, so the
 * configuration is tested first. With `--all`, it also runs on a host that is in no address's
 * subnet.
 */
const START = [
  `keepalived ${CONFIG} --config-test`,
  `exec keepalived ${CONFIG} --dont-fork --log-console --no-syslog --all --vrrp --pid=/run/main.pid --vrrp_pid=${VRRP_PID_FILE}`,
].join(" && ");

/**
 * @param newId the id of the service, if it is created
 * @returns undefined if nothing has to change
 */
export function planFloating(view: StoreView, newId: ServiceId, atMs: number): Change | undefined {
  const present = floatingService(view);
  const settings = routerSettings(view.cluster()?.spec);
  if (routerService(view) === undefined || settings.floatingAddresses.length === 0)
    return present && { kind: "remove-service", serviceId: present.id };
  return planOwnService(view, present, floatingSpec(settings), { newId, atMs });
}

/** Addresses and peers come with the route table, so that their changes replace no task. */
function floatingSpec(settings: RouterSettings): ServiceSpec {
  return {
    Name: FLOATING_SERVICE,
    Labels: { [ROUTER_MARK]: "true" },
    Mode: { Global: {} },
    UpdateConfig: {
      Parallelism: 1,
      // Two tasks on one host would remove each other's address.
      Order: "stop-first",
      // A new task must be able to take an address before the next task stops.
      Delay: 3 * SECOND_NS,
      FailureAction: "pause",
      Monitor: 5 * SECOND_NS,
    },
    TaskTemplate: {
      ContainerSpec: {
        Image: settings.floatingImage,
        Command: ["sh", "-c", START],
        User: "0",
        ReadOnly: true,
        Mounts: [{ Type: "tmpfs", Target: "/run" }],
        CapabilityDrop: ["ALL"],
        // keepalived sets the groups of its health check.
        CapabilityAdd: ["CAP_NET_ADMIN", "CAP_NET_RAW", "CAP_SETGID"],
        Privileges: { NoNewPrivileges: true },
        Healthcheck: { Test: ["NONE"] },
        StopSignal: "SIGTERM",
      },
      Networks: [{ Target: "host" }],
      Placement: { Constraints: floatingConstraints(settings) },
      RestartPolicy: { Delay: SECOND_NS },
    },
  };
}
