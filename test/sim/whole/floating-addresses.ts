/**
 * The leader keeps the services of the router and of keepalived, while users change routes and settings.
 * In the end, keepalived runs exactly beside the routers, and only if there is an address.
 */
import { routerKeeper } from "../../../manager/features/routes/router-keeper.js";
import type { Loop } from "../../../manager/leader/loops/loop.js";
import { FLOATING_SERVICE } from "../../../shared/model/floating-address.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import { ROUTER_LABELS, routerSettings } from "../../../shared/model/settings/table/router.js";
import type { Term } from "../cluster/sim-manager.js";
import { pick } from "../pick.js";
import type { Check, CheckContext } from "./check-context.js";
import { ROUTE_REQUESTS } from "./routes.js";
import type { UserRequest } from "./user-requests.js";

export const FIRST_FLOATING_SEED = 600_000;
const SEEDS = 100_000;

export function hasFloating(seed: number): boolean {
  return seed >= FIRST_FLOATING_SEED && seed < FIRST_FLOATING_SEED + SEEDS;
}

export function floatingLoops(term: Term): Loop[] {
  return [routerKeeper(term)];
}

export const FLOATING_REQUESTS: Readonly<Record<string, UserRequest>> = {
  ...ROUTE_REQUESTS,
  "floating addresses": (view, random) => {
    const Labels = {
      [ROUTER_LABELS.floatingAddresses]: pick(random, ["", "10.0.0.50", "10.0.0.51", "fd00::50"]),
      [ROUTER_LABELS.floatingImage]: pick(random, ["plain", "slow", "stubborn"]),
      [ROUTER_LABELS.constraints]: pick(random, ["", "", "node.labels.zone!=west"]),
    };
    return [{ kind: "update-cluster", spec: { ...view.cluster()?.spec, Labels } }];
  },
};

export function floatingCheck(context: CheckContext): Check {
  const hostsOf = (name: string): string => {
    const service = context.view.serviceByName(name);
    const tasks = service ? context.view.tasksOfService(service.id) : [];
    const running = tasks.filter((task) => context.runs(task) && context.isActive(task.nodeId!));
    return running
      .map(({ nodeId }) => nodeId!)
      .toSorted()
      .join();
  };
  return {
    deviations() {
      const { floatingAddresses } = routerSettings(context.view.cluster()?.spec);
      const expected = floatingAddresses.length === 0 ? "" : hostsOf(ROUTER_SERVICE);
      const actual = hostsOf(FLOATING_SERVICE);
      return actual === expected ? [] : [`keepalived runs on "${actual}", not on "${expected}"`];
    },
  };
}
