/** Collects the findings of one loss: about services, their dependents, the site's addresses and the quorum. */
import type { Finding, Loss, Verdicts } from "../../../../shared/docker-api/drill.js";
import { docsCommand } from "../../../../shared/model/docs-command.js";
import { canonicalAddress } from "../../../../shared/model/ip-address.js";
import { isRouter } from "../../../../shared/model/router.js";
import { isAddressJob } from "../../../../shared/model/schedule.js";
import { routerSettings } from "../../../../shared/model/settings/table/router.js";
import { stackOf } from "../../../../shared/model/stack.js";
import {
  type Observation,
  someOf,
  staysDown,
  unchecked,
  verdictsOf,
  worstOf,
} from "../../../../shared/model/verdict.js";
import { claimedRoutes } from "../../routes/core/claimed-routes.js";
import { holdersOf } from "../../routes/floating/core/floating-groups.js";
import { judgeService } from "./judge-service.js";
import { MORE_MANAGERS } from "./remedies.js";
import type { ServiceFacts } from "./service-facts.js";
import type { SimulatedLoss } from "./simulated-loss.js";

/** The generator yields wherever the caller may pause. */
export function* judgeLoss(
  loss: SimulatedLoss,
  services: readonly ServiceFacts[],
  { Addresses = [], Managers: { Left, Needed, Total } }: Pick<Loss, "Addresses" | "Managers">,
): Generator<undefined, Verdicts> {
  const routedStacks = [
    ...new Set(claimedRoutes(loss.before).map(({ service }) => stackOf(service))),
  ];
  const direct = new Map<string, readonly Observation[]>();
  for (const facts of services) {
    direct.set(facts.name, judgeService(loss, facts));
    yield;
  }
  const findings: Finding[] = [];
  const byName = new Map(services.map((facts) => [facts.name, facts]));
  for (const facts of services) {
    const { name, service, stacks } = facts;
    // Skep's own services have no stack. Their loss affects every stack with a route.
    const Stacks = stacks.length === 0 ? routedStacks : stacks;
    const all = [...(direct.get(name) ?? [])];
    const indirect = judgeDependencies(facts, byName, direct);
    if (indirect !== undefined) all.push(indirect);
    findings.push(...all.map((observation) => ({ Subject: name, Stacks, ...observation })));
    const losesRouter = isRouter(service.frame) && loss.tasks.has(service.id);
    const dns = losesRouter && all.length === 0 && judgeDns(loss);
    if (dns) findings.push({ Subject: "DNS", Stacks, ...dns });
    yield;
  }
  for (const { Address, Outcome, Reason } of Addresses) {
    const remedy = `let another router take it over (${docsCommand("address use-a-floating-ip-address")}, ${docsCommand("address-details address-jobs")})`;
    const address: Observation =
      Outcome === "lost"
        ? staysDown("address", Reason, remedy)
        : { Verdict: "survives", Cause: "address", Reason };
    findings.push({ Subject: `address ${Address}`, Stacks: routedStacks, ...address });
  }
  if (!loss.hasQuorum) {
    const reason = `${Left} of ${Total} managers left, ${Needed} needed`;
    findings.push({
      Subject: "the quorum",
      Stacks: [],
      ...staysDown("quorum", reason, MORE_MANAGERS),
    });
  }
  return verdictsOf(findings, [...new Set(services.flatMap(({ stacks }) => stacks))].sort());
}

/** A service is down as long as a service is down on which it depends, directly or through others. */
function judgeDependencies(
  { dependsOn, isLasting, name }: ServiceFacts,
  services: ReadonlyMap<string, ServiceFacts>,
  findings: ReadonlyMap<string, readonly Observation[]>,
): Observation | undefined {
  if (!isLasting || dependsOn.length === 0) return undefined;
  const needed = new Set(dependsOn);
  // Iteration over a Set includes the entries that the loop adds.
  for (const dependency of needed)
    for (const next of services.get(dependency)?.dependsOn ?? []) needed.add(next);
  const findingsOf = (service: string): readonly Observation[] => findings.get(service) ?? [];
  const own = worstOf(findingsOf(name));
  const worst = worstOf([...needed].flatMap(findingsOf));
  const isWorse = worst.Verdict === "stays-down" || (worst.After ?? 0) > (own.After ?? 0);
  if (!isWorse || own.Verdict === "stays-down") return undefined;
  const causes = someOf(
    [...needed].filter((dependency) => worstOf(findingsOf(dependency)).Verdict === worst.Verdict),
  );
  return {
    ...worst,
    Cause: "dependency",
    Reason: `it depends on ${causes}`,
    Remedy: `see ${causes}`,
  };
}

/** If a floating address or an address job follows the routers, the drill assumes that the DNS names use it. */
function judgeDns({ before }: SimulatedLoss): Observation | undefined {
  const { floatingAddresses } = routerSettings(before.cluster()?.spec);
  const isFloating = floatingAddresses.some(
    (address) => holdersOf(before, canonicalAddress(address)).length > 0,
  );
  if (isFloating || before.services().some(({ frame }) => isAddressJob(frame))) return undefined;
  return unchecked(
    "dns",
    "the names of routes may still lead visitors to the lost host",
    `use a floating IP address or an address job (${docsCommand("address")}); test a load balancer with \`skep drill --live NODE\``,
  );
}
