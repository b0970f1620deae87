/** `cluster check`: the checks of `cluster up` for a running cluster, with its certificates and managers. */
import { quorumOf } from "../../shared/model/quorum.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { PartialFailureError } from "../errors.js";
import { isUnavailable } from "../operations/floating-addresses.js";
import { floatingProblems } from "../operations/routes.js";
import { unless } from "../optional-answer.js";
import { certificateProblems } from "./core/cluster-health.js";
import { groupProblems, newHostProblems, systemProblems } from "./core/host-facts.js";
import { nodeOf } from "./core/plan-set-up.js";
import { type Fleet, get, type Host } from "./fleet.js";
import type { Installer } from "./installer.js";
import { listedProblems, NOTHING_LISTED } from "./listed-problems.js";
import { nonMemberAdvice } from "./named-hosts.js";
import { messageOf } from "./progress.js";
import { readCertificate } from "./read-certificate.js";
import {
  canBeProbed,
  findCluster,
  type FoundCluster,
  hasEncryptedNetworks,
  nameOf,
  testPorts,
  warnOfRouters,
} from "./running-cluster.js";
import { checkWebPorts } from "./web-ports.js";

/** Prints a line for each subject. @throws PartialFailureError with all problems */
export async function checkCluster(
  fleet: Fleet,
  installer: Installer,
  clusterId: string | undefined,
): Promise<void> {
  // The ports are tested even without a quorum, because a blocked port may be the cause.
  const found = await findCluster(fleet, clusterId).catch(messageOf);
  const cluster = typeof found === "string" ? undefined : found.cluster;
  const members = fleet.hosts.filter((host) =>
    cluster === undefined ? host.nodeId : nodeOf(host, cluster),
  );
  const probed = members.filter(
    (host) => typeof host.facts.skep === "object" && canBeProbed(host, cluster),
  );
  const listed = typeof found === "string" ? NOTHING_LISTED : await listedProblems(fleet, found);
  const needsEsp =
    typeof found !== "string" &&
    (await unless("failed", hasEncryptedNetworks(fleet, found))) === true;
  const subjects = {
    hosts: [
      ...fleet.unreachable.values(),
      ...fleet.hosts.flatMap((host) => hostProblems(host, members, clusterId)),
      ...groupProblems(fleet.hosts.map(({ facts }) => facts)),
    ],
    ports: (await testPorts(probed, cluster, { installer, needsEsp })).problems,
    ...(typeof found === "string"
      ? { managers: [found] }
      : {
          nodes: listed.nodes,
          ...(await floatingSubject(fleet, found)),
          certificates: [...listed.certificates, ...nodeCertificateProblems(fleet)],
        }),
  };
  for (const [subject, problems] of Object.entries(subjects)) {
    const count = `${problems.length} ${problems.length === 1 ? "problem" : "problems"}`;
    fleet.print(`${subject}: ${problems.length === 0 ? "ok" : count}`);
  }
  if (typeof found !== "string") fleet.print(await describeMargin(fleet, found));
  const web = typeof found === "string" ? undefined : await checkWebPorts(fleet, installer, found);
  for (const line of web?.lines ?? []) fleet.print(line);
  const untested =
    cluster?.nodes.filter(({ ID }) => !probed.some(({ nodeId }) => nodeId === ID)) ?? [];
  if (untested.length > 0) fleet.print(`ports not tested: ${untested.map(nameOf).join(", ")}`);
  const drained = cluster?.nodes.filter(({ Spec }) => Spec.Availability === "drain") ?? [];
  if (drained.length > 0) fleet.print(`drained: ${drained.map(nameOf).join(", ")}`);
  for (const note of listed.notes) fleet.print(note);
  if (typeof found !== "string") await warnOfRouters(fleet, found);
  const problems = [...Object.values(subjects).flat(), ...(web?.problems ?? [])];
  if (problems.length > 0) throw new PartialFailureError(problems);
}

/** Blocked VRRP shows as an address with several holders. */
async function floatingSubject(
  fleet: Fleet,
  { cluster, managers }: FoundCluster,
): Promise<Record<string, string[]>> {
  if (routerSettings(cluster.swarm.Spec).floatingAddresses.length === 0) return {};
  const { FloatingAddresses = [] } = await fleet.onManager(managers, (client) =>
    get(client, "GET /skep/v1/routes"),
  );
  return { "floating IP addresses": floatingProblems(FloatingAddresses.filter(isUnavailable)) };
}

async function describeMargin(fleet: Fleet, { managers }: FoundCluster): Promise<string> {
  const raft = await fleet.onManager(managers, (client) => get(client, "GET /skep/v1/swarm/raft"));
  const { margin, voters } = quorumOf(raft.members);
  const advice = voters < 3 ? "; with three managers, one may" : "";
  return `managers: ${margin < 1 ? "none" : margin} of ${voters} may fail now${advice}`;
}

function hostProblems(
  host: Host,
  members: readonly Host[],
  contextClusterId: string | undefined,
): string[] {
  const { facts, trouble } = host;
  if (trouble !== undefined) return [`${facts.label} has a skepd that needs attention: ${trouble}`];
  if (members.includes(host)) return [...systemProblems(facts), ...newHostProblems(facts)];
  return [`${facts.label} is not in this cluster: ${nonMemberAdvice(host, contextClusterId)}`];
}

/** The managers do not know these certificates, which are read over SSH. */
function nodeCertificateProblems({ context, hosts }: Fleet): string[] {
  const certificates = hosts.flatMap(({ facts }) =>
    readCertificate("node", facts.label, facts.certificate),
  );
  return certificateProblems(certificates, context.clock.wallMs());
}
