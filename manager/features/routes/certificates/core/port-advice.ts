/** Names the port and the hosts when the leader or the authority cannot connect to the routers. */
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import { publicAddresses } from "../../../../../shared/model/public-address.js";
import { HTTP_PORT, HTTPS_PORT } from "../../../../../shared/model/router.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routerService } from "../../core/claimed-routes.js";
import type { FailedAttempt } from "./attempts.js";

/** Adds to the problem of a failed validation what the user can do about it. */
export function withPortAdvice(view: StoreView, failed: FailedAttempt): FailedAttempt {
  const { addresses = [], dead = [], isUnreached = false, kind, problem } = failed;
  if (kind !== "invalid" || (!isUnreached && dead.length === 0)) return failed;
  if (!isUnreached) return { ...failed, problem: `${problem}; ${portAdvice(view, dead)}` };
  // ACME has no fields for the port and the address. Authorities quote the last URL, and most of
  // them its address.
  const port = problem.includes("https://") ? HTTPS_PORT : HTTP_PORT;
  const known = new Set([...addresses, ...view.nodes().flatMap(addressesOf)]);
  const quoted = [...known].filter((address) => isQuoted(address, problem));
  const suspects = [quoted, dead, addresses].find(({ length }) => length > 0);
  const advice = suspects
    ? portAdvice(view, suspects, port)
    : adviseOpening(port, "the routers' hosts");
  return { ...failed, problem: `${problem}; ${advice}` };
}

/** @param silent addresses of a name that accept no connection */
export function portAdvice(view: StoreView, silent: readonly string[], port = HTTP_PORT): string {
  const closed: string[] = [];
  const unknown: string[] = [];
  const advice: string[] = [];
  for (const address of silent) {
    const node = view.nodes().find((candidate) => addressesOf(candidate).includes(address));
    const host = node ? `${nodeHostname(node)} (${address})` : address;
    if (node === undefined) unknown.push(host);
    else if (node.status.state === "down") advice.push(`${host} is down`);
    else if (hasRouter(view, node)) closed.push(host);
    else advice.push(`${host} has no router`);
  }
  if (closed.length > 0) advice.push(adviseOpening(port, closed.join(", ")));
  // Behind NAT, the cluster may not know the public addresses of its hosts.
  if (unknown.length > 0)
    advice.push(
      `${adviseOpening(port, unknown.join(", "))}, or correct DNS if that is not this cluster`,
    );
  return advice.join("; ");
}

function adviseOpening(port: number, hosts: string): string {
  return `open port ${port} of ${hosts} to the internet in each firewall`;
}

function addressesOf({ spec, status }: Node): readonly string[] {
  return [status.address, ...(publicAddresses(spec.Labels, status.address) ?? [])];
}

function hasRouter(view: StoreView, { id }: Node): boolean {
  const router = routerService(view);
  return view
    .tasksOfNode(id)
    .some(({ desired, serviceId }) => serviceId === router?.id && shouldRun(desired));
}

function isQuoted(address: string, text: string): boolean {
  const forms = ["", ":", `:${HTTP_PORT}:`, `:${HTTPS_PORT}:`].map((end) => address + end);
  return text.match(/[\w.:]+/g)?.some((word) => forms.includes(word)) === true;
}
