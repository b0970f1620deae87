/**
 * Plans the switch of a network's encryption. A stage begins only when every host that is not down
 * has applied the stage before, so no host sends what another one drops.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { NetworkEncryption } from "../../../../shared/docker-api/network.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import {
  type Encryption,
  type EncryptionSwitch,
  optionsAfter,
  optionsDuring,
  STAGES,
  stepOf,
  switchFailure,
  switchOf,
} from "../../../../shared/model/encryption-switch.js";
import { isEncrypted, type Network, networkName } from "../../../../shared/model/network.js";
import {
  canSwitchEncryption,
  ENABLE_ESP,
  encryptionProblem,
  isDown,
  type Node,
  nodeHostname,
} from "../../../../shared/model/node.js";
import { CLEAR_TEXT_LABEL } from "../../../../shared/model/trusted-addresses.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { ALLOW_ESP, blockedPaths, describeBlocked, hostsOn } from "./network-hosts.js";

/** A switch to encryption is given up if its first stage, which changes no traffic, takes longer. */
const TRIAL_LIMIT_MS = 30 * SECOND_MS;

/**
 * @returns undefined if the network is as wanted, or on its way there
 * @throws FailedPreconditionError
 */
export function planSwitchStart(
  view: StoreView,
  network: Network,
  to: Encryption,
): Change | undefined {
  const running = switchOf(network);
  if (running?.to === to) return undefined;
  const name = networkName(network.spec);
  if (running !== undefined)
    throw new FailedPreconditionError(
      `the encryption of network ${name} is being switched ${running.to}: try again when that has ended`,
    );
  if (isEncrypted(network) === (to === "on")) return undefined;
  const refusal = refusalReason(view, network, to);
  if (refusal !== undefined)
    throw new FailedPreconditionError(
      `cannot switch the encryption of network ${name} ${to}: ${refusal}`,
    );
  const stage = to === "on" ? "accepted" : "sent";
  return update(network, optionsDuring(network, { to, stage, id: String(view.sequence) }));
}

/** @returns undefined while the switch waits, and for a network without a switch */
export function planSwitchStep(
  view: StoreView,
  network: Network,
  nowMs: number,
): Change | undefined {
  const running = switchOf(network);
  if (running === undefined) return undefined;
  const waiting = waitingReason(view, network, running);
  if (waiting !== undefined) {
    // The wall clock may have been set back.
    const isOverdue = Math.abs(nowMs - network.updatedAtMs) >= TRIAL_LIMIT_MS;
    if (!isTrial(running) || !isOverdue) return undefined;
    return update(network, optionsAfter(network, "off", waiting));
  }
  const stage = STAGES[STAGES.indexOf(running.stage) + (running.to === "on" ? 1 : -1)];
  if (stage === undefined) return update(network, optionsAfter(network, running.to));
  return update(network, optionsDuring(network, { ...running, stage }));
}

export function showEncryption(view: StoreView, network: Network): NetworkEncryption {
  const running = switchOf(network);
  const waiting = running && waitingReason(view, network, running);
  const failure = switchFailure(network);
  return {
    Encrypted: isEncrypted(network),
    Switching: running !== undefined,
    DownNodes: hostsOn(view, network).filter(isDown).map(nodeHostname),
    ...(waiting !== undefined && { Waiting: waiting }),
    ...(failure !== undefined && { Failure: failure }),
  };
}

function isTrial({ stage, to }: EncryptionSwitch): boolean {
  return to === "on" && stage === "accepted";
}

/** @returns sentences without a final period */
function waitingReason(
  view: StoreView,
  network: Network,
  running: EncryptionSwitch,
): string | undefined {
  // A node that is down gets the present stage when it returns.
  const hosts = hostsOn(view, network).filter((node) => !isDown(node));
  const late = hosts.find(
    ({ description }) => description?.Network?.Encryption?.Steps?.[network.id] !== stepOf(running),
  );
  if (late !== undefined) {
    const name = nodeHostname(late);
    if (!canSwitchEncryption(late.description)) return earlierRelease(late);
    const fault = late.description?.Network?.Fault?.Cause;
    return `host ${name} ${fault ?? "has not applied the change"}`;
  }
  const blocked = isTrial(running) ? blockedPaths(hosts) : [];
  return blocked.length === 0 ? undefined : `${describeBlocked(blocked)}. ${ALLOW_ESP}`;
}

/** @returns sentences without a final period, or undefined if the switch can begin */
export function refusalReason(
  view: StoreView,
  network: Network,
  to: Encryption,
): string | undefined {
  const hosts = hostsOn(view, network);
  // Any manager may become the leader. One that is down must be upgraded before it returns.
  const managers = view.nodes().filter(({ manager }) => manager !== undefined);
  const earlier = [...hosts, ...managers].find(
    (node) => !isDown(node) && !canSwitchEncryption(node.description),
  );
  if (earlier !== undefined) return earlierRelease(earlier);
  if (to === "off") return undefined;
  // A host that cannot encrypt would lose the network, and its tasks may be unable to move.
  for (const node of view.nodes()) {
    const problem = encryptionProblem(node);
    if (problem !== undefined && (hosts.includes(node) || hasTaskOn(view, node, network)))
      return `host ${nodeHostname(node)} ${problem}. ${ENABLE_ESP}`;
  }
  return undefined;
}

/** A node gets its own address on a network only after its first task there. */
function hasTaskOn(view: StoreView, node: Node, network: Network): boolean {
  return view
    .tasksOfNode(node.id)
    .some(({ addresses = [] }) => addresses.some(({ networkId }) => networkId === network.id));
}

function earlierRelease(node: Node): string {
  return `host ${nodeHostname(node)} runs an earlier release of Skep. Upgrade it with \`skep cluster upgrade\``;
}

function update({ id, spec, subnets }: Network, options: Readonly<Record<string, string>>): Change {
  const { [CLEAR_TEXT_LABEL]: _outdated, ...labels } = spec.Labels ?? {};
  const after = { ...spec, Labels: labels, Options: options };
  return { kind: "update-network", networkId: id, spec: after, subnets };
}
