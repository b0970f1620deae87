/** Decides which networks `skep deploy` encrypts. */
import type { Network, NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { docsCommand } from "../../../shared/model/docs-command.js";
import { type Encryption, switchCommand } from "../../../shared/model/encryption-switch.js";
import { ENCRYPTED_OPTION, networkName } from "../../../shared/model/network.js";
import {
  canSwitchEncryption,
  ENABLE_ESP,
  encryptionProblem,
  hasNetworkPlugin,
} from "../../../shared/model/node.js";
import type { Labels } from "../../../shared/model/settings/setting.js";
import { BOOLEAN } from "../../../shared/model/settings/syntax.js";
import { CLEAR_TEXT_LABEL, isTrustedAddress } from "../../../shared/model/trusted-addresses.js";

export interface EncryptionInput {
  /** The networks of the file, whether they exist or not. */
  readonly declared: readonly NetworkCreateRequest[];
  /** The networks that the deployment creates. */
  readonly missing: readonly NetworkCreateRequest[];
  readonly existing: readonly Network[];
  readonly nodes: readonly Node[];
  readonly clusterLabels: Labels | undefined;
}

export interface EncryptionPlan {
  /** The networks that the deployment creates, with their final options. */
  readonly networks: readonly NetworkCreateRequest[];
  /** The name of the ingress network, if the deployment switches its encryption on. */
  readonly ingress?: string;
  readonly warnings: readonly string[];
}

/** @throws FailedPreconditionError if traffic needs encryption, and a host cannot encrypt */
export function planEncryption(input: EncryptionInput): EncryptionPlan {
  const { clusterLabels, existing, missing, nodes } = input;
  const hosts = nodes.filter(({ Description }) =>
    hasNetworkPlugin({ description: Description }, "overlay"),
  );
  const exposed = hosts.find((host) => !isTrustedAddress(dataAddress(host), clusterLabels));
  const unable = hosts.find((host) => problemOf(host) !== undefined);
  // No traffic leaves a single host. `skep status` names its networks when another host joins.
  const isNeeded = exposed !== undefined && (unable === undefined || hosts.length > 1);
  const networks = missing.map((network) => withEncryption(network, isNeeded ? "on" : "off"));
  const warnings = unappliedChoices(input);
  const ingress = existing.find(({ Ingress }) => Ingress === true);
  if (!isNeeded || !networks.some(hasEncryption) || (ingress && hasEncryption(ingress)))
    return { networks, warnings };

  const byDefault = missing.find((network) => choiceOf(network) === undefined);
  if (unable !== undefined && byDefault !== undefined)
    throw new FailedPreconditionError(
      `network ${networkName(byDefault)} needs encryption, because host ${hostname(exposed)} has the untrusted address ${dataAddress(exposed)}, but host ${hostname(unable)} ${problemOf(unable) ?? ""}. ${ENABLE_ESP}. To trust the path between the hosts, or to allow clear text, see ${docsCommand("network-details encryption")}`,
    );
  if (ingress === undefined) return { networks, warnings };
  const name = ingress.Name;
  const managers = nodes.filter(({ ManagerStatus }) => ManagerStatus !== undefined);
  const earlier = [...hosts, ...managers].find(
    ({ Description, Status }) => Status.State !== "down" && !canSwitchEncryption(Description),
  );
  const obstacle = unable ?? earlier;
  if (obstacle === undefined) return { networks, ingress: name, warnings };
  const reason = problemOf(obstacle) ?? "runs an earlier release of Skep";
  const warning = `WARNING: the traffic of published ports stays unencrypted, because host ${hostname(obstacle)} ${reason}. When that has changed, run ${switchCommand(name, "on")}.`;
  return { networks, warnings: [...warnings, warning] };
}

export function hasEncryption({ Options }: Pick<NetworkCreateRequest, "Options">): boolean {
  return Options?.[ENCRYPTED_OPTION] !== undefined;
}

/** In Docker, even `encrypted: "false"` encrypts. Here it means what it says. */
function choiceOf({ Options }: NetworkCreateRequest): boolean | undefined {
  const value = Options?.[ENCRYPTED_OPTION];
  return value === undefined ? undefined : BOOLEAN.parse(value) !== false;
}

function withEncryption(
  network: NetworkCreateRequest,
  byDefault: Encryption,
): NetworkCreateRequest {
  const choice = choiceOf(network);
  if (choice === false) {
    const { [ENCRYPTED_OPTION]: _off, ...options } = network.Options ?? {};
    return { ...network, Options: options, Labels: { ...network.Labels, [CLEAR_TEXT_LABEL]: "" } };
  }
  if (choice === true || byDefault === "off") return network;
  return { ...network, Options: { ...network.Options, [ENCRYPTED_OPTION]: "" } };
}

function unappliedChoices({ declared, existing }: EncryptionInput): string[] {
  const warnings: string[] = [];
  for (const network of declared) {
    const name = networkName(network);
    const present = existing.find(({ Name }) => Name === name);
    const choice = choiceOf(network);
    if (present === undefined || choice === undefined || choice === hasEncryption(present))
      continue;
    const command = choice
      ? switchCommand(name, "on")
      : `${switchCommand(name, "off")} as an administrator`;
    warnings.push(
      `WARNING: network ${name} is ${choice ? "not " : ""}encrypted, and a deployment does not change an existing network. To apply the file's choice, run ${command}.`,
    );
  }
  return warnings;
}

function problemOf({ Description }: Node): string | undefined {
  return encryptionProblem({ description: Description });
}

function dataAddress({ Description, Status }: Node): string {
  return Description.Network?.DataPathAddr || (Status.Addr ?? "");
}

function hostname({ Description, ID }: Node): string {
  return Description.Hostname ?? ID;
}
