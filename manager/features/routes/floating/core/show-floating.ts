/** The state of each floating address, with what is wrong. */
import type { FloatingAddressStatus } from "../../../../../shared/docker-api/routes.js";
import {
  FLOATING_SERVICE,
  type FloatingGroup,
} from "../../../../../shared/model/floating-address.js";
import { type Node, nodeAvailability, nodeHostname } from "../../../../../shared/model/node.js";
import { routerSettings } from "../../../../../shared/model/settings/table/router.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routerService } from "../../core/claimed-routes.js";
import { floatingGroups, floatingService, holdersOf } from "./floating-groups.js";

type Finding = readonly [state: FloatingAddressStatus["State"], problem: string];

const STATES_BY_PRECEDENCE = ["unused", "failing", "pending"] as const;
const LOGS = `see skep service logs ${FLOATING_SERVICE}`;

export function showFloating(view: StoreView): FloatingAddressStatus[] {
  return floatingGroups(view, routerSettings(view.cluster()?.spec)).map((group) => {
    const holders = holdersOf(view, group.address);
    const findings = findingsOf(view, group, holders);
    const states = findings.map(([state]) => state);
    return {
      Address: group.address,
      Holders: holders.map((node) => ({ NodeID: node.id, Hostname: nodeHostname(node) })),
      State: STATES_BY_PRECEDENCE.find((state) => states.includes(state)) ?? "ready",
      Problems: findings.map(([, problem]) => problem),
    };
  });
}

function findingsOf(
  view: StoreView,
  { members }: FloatingGroup,
  holders: readonly Node[],
): Finding[] {
  if (routerService(view) === undefined) return [["unused", "it waits for the first route"]];
  const nodes = members
    .map(({ nodeId }) => view.node(nodeId))
    .filter((node) => node !== undefined)
    .filter(({ status }) => status.state === "ready");
  const findings = nodes.flatMap((node) => keepalivedFindings(view, node));
  if (holders.length > 1) {
    const hosts = holders.map(nodeHostname).sort().join(", ");
    findings.push([
      "failing",
      `${hosts} have it at the same time; allow VRRP (IP protocol 112) between the hosts`,
    ]);
  }
  if (holders.length === 0 && findings.length === 0)
    findings.push(
      nodes.some((node) => nodeAvailability(node) === "active")
        ? [
            "pending",
            `no ready node has it: either no router is healthy, or the skepd of its holder is down; ${LOGS}`,
          ]
        : ["failing", "no active node with a router is in its subnet"],
    );
  if (members.length === 1) findings.push(["ready", "it cannot move: only one node can hold it"]);
  return findings;
}

function keepalivedFindings(view: StoreView, node: Node): Finding[] {
  if (nodeAvailability(node) !== "active") return [];
  const service = floatingService(view);
  const tasks = view.tasksOfNode(node.id).filter(({ serviceId }) => serviceId === service?.id);
  if (tasks.some(({ desired, status }) => shouldRun(desired) && status.state === "running"))
    return [];
  const ended = tasks.filter(
    ({ revision, status }) => revision === service?.revision && isTerminal(status.state),
  );
  const { container, error } = ended.sort((a, b) => a.version - b.version).at(-1)?.status ?? {};
  const subject = `keepalived on ${nodeHostname(node)}`;
  if (error === undefined) return [["pending", `${subject} is starting`]];
  return [["failing", `${subject}: ${error}${container?.exitCode ? `; ${LOGS}` : ""}`]];
}
