/** The findings of one loss: those of services, of their dependents, of the managers and of the way in. */
import type { Finding, Loss, Verdicts } from "../../../shared/docker-api/drill.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { canonicalAddress } from "../../../shared/model/ip-address.js";
import { isRouter } from "../../../shared/model/router.js";
import { isAddressJob } from "../../../shared/model/schedule.js";
import { routerSettings } from "../../../shared/model/settings/table/router.js";
import {
  type Observation,
  someOf,
  staysDown,
  unchecked,
  verdictsOf,
  worstOf,
} from "../../../shared/model/verdict.js";
import { claimedRoutes, stackOf } from "../../routes/core/claimed-routes.js";
import { holdersOf } from "../../routes/floating/core/floating-groups.js";
import { judgeService } from "./judge-service.js";
import { MORE_MANAGERS } from "./remedies.js";
import type { Scene } from "./scene.js";
import type { ServiceFacts } from "./service-facts.js";

/** Yields wherever the caller may pause. */
export function* judgeLoss(
  scene: Scene,
  services: readonly ServiceFacts[],
  { Addresses = [], Managers: { Left, Needed, Total } }: Pick<Loss, "Addresses" | "Managers">,
): Generator<undefined, Verdicts> {
  const routed = [...new Set(claimedRoutes(scene.before).map(({ service }) => stackOf(service)))];
  const own = new Map<string, readonly Observation[]>();
  for (const facts of services) {
    own.set(facts.name, judgeService(scene, facts));
    yield;
  }
  const findings: Finding[] = [];
  const byName = new Map(services.map((facts) => [facts.name, facts]));
  for (const facts of services) {
    const { name, service, stacks } = facts;
    const Stacks = stacks.length === 0 ? routed : stacks;
    const all = [own.get(name) ?? [], judgeDependencies(facts, byName, own) ?? []].flat();
    findings.push(...all.map((one) => ({ Subject: name, Stacks, ...one })));
    const losesRouter = isRouter(service.frame) && scene.tasks.has(service.id);
    const dns = losesRouter && all.length === 0 && judgeDns(scene);
    if (dns) findings.push({ Subject: "DNS", Stacks, ...dns });
    yield;
  }
  for (const { Address, Outcome, Reason } of Addresses) {
    const remedy = `let another router take it over (${docsCommand("floating-address")}, ${docsCommand("address-job")})`;
    const address: Observation =
      Outcome === "lost"
        ? staysDown("address", Reason, remedy)
        : { Verdict: "survives", Cause: "address", Reason };
    findings.push({ Subject: `address ${Address}`, Stacks: routed, ...address });
  }
  if (!scene.hasQuorum) {
    const reason = `${Left} of ${Total} managers left, ${Needed} needed`;
    findings.push({
      Subject: "the quorum",
      Stacks: [],
      ...staysDown("quorum", reason, MORE_MANAGERS),
    });
  }
  return verdictsOf(findings, [...new Set(services.flatMap(({ stacks }) => stacks))].sort());
}

/** A service is away while one is that it depends on, also through others. */
function judgeDependencies(
  { dependsOn, isLasting, name }: ServiceFacts,
  services: ReadonlyMap<string, ServiceFacts>,
  findings: ReadonlyMap<string, readonly Observation[]>,
): Observation | undefined {
  if (!isLasting || dependsOn.length === 0) return undefined;
  const needed = new Set(dependsOn);
  for (const one of needed) for (const next of services.get(one)?.dependsOn ?? []) needed.add(next);
  const of = (service: string): readonly Observation[] => findings.get(service) ?? [];
  const [own, worst] = [worstOf(of(name)), worstOf([...needed].flatMap(of))];
  const isWorse = worst.Verdict === "stays-down" || (worst.After ?? 0) > (own.After ?? 0);
  if (!isWorse || own.Verdict === "stays-down") return undefined;
  const causes = someOf([...needed].filter((one) => worstOf(of(one)).Verdict === worst.Verdict));
  return {
    ...worst,
    Cause: "dependency",
    Reason: `it depends on ${causes}`,
    Remedy: `see ${causes}`,
  };
}

/** Where an address follows the routers, the names are taken to lead to it. */
function judgeDns({ before }: Scene): Observation | undefined {
  const { floatingAddresses } = routerSettings(before.cluster()?.spec);
  const isFloating = floatingAddresses.some(
    (one) => holdersOf(before, canonicalAddress(one)).length > 0,
  );
  if (isFloating || before.services().some(({ frame }) => isAddressJob(frame))) return undefined;
  return unchecked(
    "dns",
    "the names of routes may still lead visitors to the lost host",
    `use a floating address or an address job (${docsCommand("routes when-a-host-is-lost")}); test a load balancer with \`skep drill --live NODE\``,
  );
}
