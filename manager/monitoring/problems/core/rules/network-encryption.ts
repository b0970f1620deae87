/** Finds clear text between untrusted addresses, and hosts on which encryption does not work. */
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { stageOf, switchCommand } from "../../../../../shared/model/encryption-switch.js";
import {
  isEncrypted,
  isIngress,
  isOnNetwork,
  isRemoved,
  isRouteNetwork,
  type Network,
  networkName,
} from "../../../../../shared/model/network.js";
import {
  ENABLE_ESP,
  encryptionProblem,
  hasNetworkPlugin,
  isDown,
  nodeAvailability,
  nodeHostname,
  underlayAddress,
} from "../../../../../shared/model/node.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import {
  CLEAR_TEXT_LABEL,
  isTrustedAddress,
} from "../../../../../shared/model/trusted-addresses.js";
import {
  ALLOW_ESP,
  blockedPaths,
  describeBlocked,
  hostsOn,
} from "../../../../networks/encryption/core/network-hosts.js";
import { refusalReason } from "../../../../networks/encryption/core/plan-switch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { type CoreFinding, findingKey, type RuleInput } from "../finding.js";

export function findExposedNetworks({ view }: RuleInput): CoreFinding[] {
  const labels = view.cluster()?.spec.Labels;
  const untrusted = new Set(
    view.nodes().filter((node) => !isTrustedAddress(underlayAddress(node), labels)),
  );
  if (untrusted.size === 0) return [];
  const findings: CoreFinding[] = [];
  for (const network of view.networks().filter(isUnprotected)) {
    const hosts = hostsOn(view, network);
    const exposed = hosts.find((node) => untrusted.has(node));
    if (exposed === undefined || hosts.length < 2) continue;
    if (isIngress(network) && !isIngressUsed(view, network)) continue;
    const name = networkName(network.spec);
    const stack = network.spec.Labels?.[STACK_LABEL];
    findings.push({
      kind: "network.exposed",
      subject: { Type: "network", Name: name },
      severity: "warning",
      cause: `Network ${name} is not encrypted, and its traffic crosses the untrusted address ${underlayAddress(exposed)} of host ${nodeHostname(exposed)}`,
      remedy: `${howToEncrypt(view, network)} If the path between the hosts is private, see ${docsCommand("network-details trusted-addresses")}.`,
      ...(stack !== undefined && { stacks: [stack] }),
    });
  }
  return findings;
}

/** One firewall usually blocks many paths, so all of them are one finding. */
export function findBlockedEncryption({ view }: RuleInput): CoreFinding[] {
  // Packets that are lost in the first stage of a switch are only probes.
  const inUse = new Set(
    view
      .networks()
      .filter(sendsEncrypted)
      .map(({ id }) => id),
  );
  if (inUse.size === 0) return [];
  const hosts = view.nodes().filter((node) => !isDown(node));
  const paths = blockedPaths(hosts).filter(({ from, to }) =>
    from.gateways?.some(
      ({ networkId }) =>
        inUse.has(networkId) && to.gateways?.some((other) => other.networkId === networkId),
    ),
  );
  if (paths.length === 0) return [];
  const ends = new Set(paths.flatMap(({ from, to }) => [from, to]));
  return [
    {
      kind: "network.blocked",
      subject: { Type: "cluster", Name: "encryption" },
      severity: "critical",
      cause: `Encrypted networks are cut: ${describeBlocked(paths)}`,
      remedy: `${ALLOW_ESP}: see ${docsCommand("firewall")}.`,
      causedBy: [...ends].map((node) => findingKey("node.network", nodeHostname(node))),
    },
  ];
}

/** Only networks that visitors need count, because a task that finds no host says why. */
export function findHostsWithoutEncryption({ view }: RuleInput): CoreFinding[] {
  const effect = effectOnVisitors(view);
  if (effect === undefined) return [];
  const findings: CoreFinding[] = [];
  for (const node of view.nodes()) {
    const problem = encryptionProblem(node);
    if (problem === undefined || !hasNetworkPlugin(node, "overlay")) continue;
    if (isDown(node) || nodeAvailability(node) === "drain") continue;
    const name = nodeHostname(node);
    findings.push({
      kind: "node.encryption",
      subject: { Type: "node", Name: name },
      severity: "warning",
      cause: `Host ${name} ${effect}, because it ${problem}`,
      remedy: `${ENABLE_ESP}.`,
    });
  }
  return findings;
}

/** Says what a host that cannot encrypt fails to serve. Returns undefined if it serves everything. */
function effectOnVisitors(view: StoreView): string | undefined {
  const encrypted = view
    .networks()
    .filter((network) => isEncrypted(network) && !isRemoved(network));
  if (encrypted.some(isIngress))
    return "serves no published ports and reaches no encrypted network";
  const routed = encrypted.find((network) => carriesRoutes(view, network));
  return routed && `serves no routes of the network ${networkName(routed.spec)}`;
}

function howToEncrypt(view: StoreView, network: Network): string {
  const command = switchCommand(networkName(network.spec), "on");
  const refusal = refusalReason(view, network, "on");
  return refusal === undefined
    ? `Encrypt it while it serves, with ${command}.`
    : `It cannot be encrypted yet, because ${refusal}. Then run ${command}.`;
}

function sendsEncrypted(network: Network): boolean {
  return ["sent", "required"].includes(stageOf(network));
}

function isUnprotected(network: Network): boolean {
  const isChosen = network.spec.Labels?.[CLEAR_TEXT_LABEL] !== undefined;
  return !isEncrypted(network) && !isRemoved(network) && !isChosen;
}

/** Every host is on the ingress network, also while nothing uses it. */
function isIngressUsed(view: StoreView, ingress: Network): boolean {
  if (carriesRoutes(view, ingress)) return true;
  return view.services().some(({ id, revision: number }) => {
    const revision = view.revision(id, number);
    return revision !== undefined && isOnNetwork(revision, [ingress]);
  });
}

function carriesRoutes(view: StoreView, network: Network): boolean {
  return view.services().some(({ frame, id, revision: number }) => {
    const revision = view.revision(id, number);
    return revision !== undefined && isRouted(frame) && isRouteNetwork(revision, network);
  });
}
