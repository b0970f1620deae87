/** Says which hosts a stack cannot do without, from the prediction of a drill. */
import type { Finding, JudgedLoss, Loss } from "../../shared/docker-api/drill.js";
import type { RouteList } from "../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob } from "../../shared/model/service.js";
import { someOf, verdictText, worstOf } from "../../shared/model/verdict.js";
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { predictLosses } from "../drill/predict-losses.js";
import { stackQuery } from "./stack-objects.js";

/** The prediction is skipped for more hosts, because each host costs the manager a dry run. */
const HOSTS_MAX = 32;

/** @param routes the routes of the stack @returns undefined if no task of the stack runs */
export async function neededHostsLine(
  client: Client,
  stack: string,
  specs: readonly ServiceSpec[],
  routes: RouteList | undefined,
): Promise<string | undefined> {
  const filters = stackQuery(stack, { "desired-state": ["running"] });
  const [tasks, nodes] = await Promise.all([
    client.request("GET /tasks", { query: { filters } }),
    client.request("GET /nodes"),
  ]);
  const routers =
    routes?.Routers.filter(({ Health, State }) => State === "ready" && Health !== "unhealthy") ??
    [];
  const holders = routes?.FloatingAddresses?.flatMap(({ Holders }) => Holders) ?? [];
  const used = new Set(
    [...tasks, ...holders, ...(routers.length === 1 ? routers : [])].map(({ NodeID }) => NodeID),
  );
  const nodeIds = nodes
    .filter(({ ID, Status }) => used.has(ID) && Status.State !== "down")
    .map(({ ID }) => ID);
  if (nodeIds.length === 0) return undefined;
  if (nodeIds.length > HOSTS_MAX)
    return `Stack ${stack} runs on ${nodeIds.length} hosts; \`skep drill\` says which it cannot do without`;
  const services = specs
    .filter((spec) => !isJob(spec) && !isScheduled(spec))
    .map(({ Name }) => Name);
  const losses = await predictLosses(client, { node: nodeIds });
  const needed: string[] = [];
  for (const loss of losses) {
    const lost = lostServices(loss).filter((name) => services.includes(name));
    if (routers.length === 1 && routers[0]?.Hostname === loss.Name) lost.push("the only router");
    else if (routes !== undefined) lost.push(...lostAddresses(loss));
    if (lost.length > 0) needed.push(`${loss.Name} (${lost.join(", ")})`);
  }
  if (needed.length === 0) return printable(`Stack ${stack} ${outlook(losses, services)}`);
  return printable(`Stack ${stack} cannot do without ${needed.join(" or ")}; see \`skep drill\``);
}

function outlook(losses: readonly JudgedLoss[], services: readonly (string | undefined)[]): string {
  const findings = losses
    .flatMap(({ Findings }) => Findings)
    .filter(({ Cause, Subject }) => services.includes(Subject) && Cause !== "quorum");
  const unchecked = findings
    .filter(({ Verdict }) => Verdict === "unchecked")
    .map(({ Subject }) => Subject);
  if (unchecked.length > 0)
    return `is unchecked for the loss of a host (${someOf([...new Set(unchecked)])}); see \`skep drill\``;
  const worst = worstOf(findings);
  const managers = losses
    .filter(({ Managers }) => Managers.Left < Managers.Needed)
    .map(({ Name }) => Name);
  return [
    "can do without any one host",
    worst.Verdict === "returns" ? `: at worst, a service ${verdictText(worst)}` : "",
    managers.length > 0
      ? `. Without ${managers.join(" or ")}, though, the managers lose their quorum, and replace no tasks`
      : "",
  ].join("");
}

function lostAddresses({ Addresses = [] }: Loss): string[] {
  return Addresses.filter(({ Outcome }) => Outcome === "lost").map(
    ({ Address }) => `the address ${Address}`,
  );
}

/**
 * Names the services that a loss takes down. A service that only restarts from a backup counts as
 * lost, because that takes time and loses writes.
 */
function lostServices({ Findings, Services, Tasks }: JudgedLoss): string[] {
  const recovered = (service: string): number =>
    Tasks.filter(({ FromStandby, Outcome }) => Outcome === "recovers" && !FromStandby).filter(
      ({ Name }) => Name.startsWith(`${service}.`),
    ).length;
  const isLoss = ({ Cause, Verdict }: Finding): boolean =>
    Verdict === "stays-down" && Cause !== "dependency";
  // A manager of an earlier release sends no findings, only the counts of tasks.
  const empty = Services.filter(({ After, Name }) => After <= recovered(Name)).map(
    ({ Name }) => Name,
  );
  return [...new Set([...empty, ...Findings.filter(isLoss).map(({ Subject }) => Subject)])];
}
