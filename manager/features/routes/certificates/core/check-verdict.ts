/** Whether the answers from the addresses of a name allow an order. */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import { ROUTER_SERVICE } from "../../../../../shared/model/router.js";
import type { Task } from "../../../../../shared/model/task.js";
import { observedRank, shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { portAdvice } from "./port-advice.js";

export interface Answer {
  readonly address: string;
  readonly kind: "right" | "wrong" | "dead";
  readonly detail: string;
}

export type Verdict =
  /** `isFinal`: no router that starts can end the problem. */
  | { readonly problem: string; readonly isFinal?: boolean; readonly dead?: readonly string[] }
  /** The name leads to the routers, except through the `dead` ones of its addresses. */
  | { readonly dead: readonly string[]; readonly addresses?: readonly string[] };

/**
 * An authority may pick any address, so one wrong answer forbids the order. A dead address does
 * not: certificates must be renewed while a host is down, and the leader may lack IPv6.
 */
export function judgeAnswers(host: string, port: number, answers: readonly Answer[]): Verdict {
  if (answers.length === 0) return { problem: `${host} has no address in DNS`, isFinal: true };
  const wrong = answers.filter(({ kind }) => kind === "wrong");
  if (wrong.length > 0)
    return {
      problem: `${host} points to ${list(wrong)}, where the answer on port ${port} is not from a router of this cluster`,
    };
  const dead = answers.filter(({ kind }) => kind === "dead").map(({ address }) => address);
  if (dead.length < answers.length)
    return { dead, addresses: answers.map(({ address }) => address) };
  const problem = `${host} points to ${list(answers)}, where nothing answers on port ${port}`;
  return { problem, dead };
}

/** A router that takes longer to start, such as for its image, does not hold up certificates. */
const START_MS = 5 * MINUTE_MS;

/**
 * Holds an order back while routers are starting. An address that is dead only for that reason
 * would cost a validation, and minutes.
 * @param checked the verdict on the name; undefined if names are not checked
 */
export function judgeRouters(
  view: StoreView,
  checked: Verdict | undefined,
  nowMs: number,
): Verdict {
  if (checked !== undefined && !checked.dead?.length) return checked;
  const router = view.serviceByName(ROUTER_SERVICE);
  const tasks = router === undefined ? [] : view.tasksOfService(router.id);
  const isStarting = ({ createdAtMs, desired, restartsAtMs, status }: Task): boolean =>
    shouldRun(desired) &&
    observedRank(status.state) < observedRank("running") &&
    restartsAtMs === undefined &&
    nowMs - createdAtMs < START_MS;
  const hasStartingRouter = tasks.some(isStarting);
  if (checked === undefined && !tasks.some(({ status }) => status.state === "running"))
    return { problem: "no router is running" };
  if (checked !== undefined && "problem" in checked) {
    if (tasks.length === 0 || hasStartingRouter) return checked;
    return { problem: `${checked.problem}; ${portAdvice(view, checked.dead ?? [])}` };
  }
  if (hasStartingRouter) return { problem: "not every router has started" };
  return checked ?? { dead: [] };
}

function list(answers: readonly Answer[]): string {
  return answers.map(({ address, detail }) => `${address} (${detail})`).join(", ");
}
