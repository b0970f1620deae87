/**
 * The switch of a network between clear text and encryption, while it serves. All hosts pass through
 * the same stages, and hosts in neighbouring stages understand each other.
 *
 * The switch is stored in the network's options. A leader of an earlier release ignores it, and
 * sends every host the state that the option `encrypted` describes.
 */
import { shellWord } from "../core/shell-word.js";
import { ENCRYPTED_OPTION, isEncrypted, type Network } from "./network.js";

/**
 * | stage      | a host sends | and accepts |
 * | ---------- | ------------ | ----------- |
 * | `clear`    | clear text   | clear text  |
 * | `accepted` | clear text   | both        |
 * | `sent`     | ESP          | both        |
 * | `required` | ESP          | ESP         |
 */
export const STAGES = ["clear", "accepted", "sent", "required"] as const;
export type Stage = (typeof STAGES)[number];

export type Encryption = "on" | "off";

export interface EncryptionSwitch {
  readonly to: Encryption;
  readonly stage: Stage;
  /** Distinguishes this switch from earlier ones, to which a node's report may still refer. */
  readonly id: string;
}

/** Only the managers set the options with this prefix. */
const OWN_PREFIX = "skep.encryption.";
/** The value is like `on accepted 1207`. */
const SWITCH_OPTION = `${OWN_PREFIX}switch`;
/** Whether the network was created with encryption. It is set at the first switch. */
const CREATED_OPTION = `${OWN_PREFIX}created`;
/** Why the last switch was given up. */
const FAILURE_OPTION = `${OWN_PREFIX}failure`;

type Options = Readonly<Record<string, string>>;
type WithSpec = Pick<Network, "spec">;

export function switchOf({ spec }: WithSpec): EncryptionSwitch | undefined {
  const [to, stageName, id] = spec.Options?.[SWITCH_OPTION]?.split(" ") ?? [];
  const stage = STAGES.find((name) => name === stageName);
  if ((to !== "on" && to !== "off") || stage === undefined || id === undefined) return undefined;
  return { to, stage, id };
}

export function stageOf(network: WithSpec): Stage {
  return switchOf(network)?.stage ?? (isEncrypted(network) ? "required" : "clear");
}

/** Whether the network's hosts need IPsec and the keys. */
export function needsIpsec(network: WithSpec): boolean {
  return stageOf(network) !== "clear";
}

/** What a node reports once it has applied the present stage. */
export function stepOf({ id, stage }: EncryptionSwitch): string {
  return `${stage} ${id}`;
}

/** @returns undefined for a network that was never switched */
export function createdWith({ spec }: WithSpec): Encryption | undefined {
  const value = spec.Options?.[CREATED_OPTION];
  return value === "on" || value === "off" ? value : undefined;
}

export function switchFailure({ spec }: WithSpec): string | undefined {
  return spec.Options?.[FAILURE_OPTION];
}

export function optionsDuring(network: WithSpec, { id, stage, to }: EncryptionSwitch): Options {
  const encryption = stage === "required" ? "on" : "off";
  return { ...optionsAfter(network, encryption), [SWITCH_OPTION]: `${to} ${stage} ${id}` };
}

export function optionsAfter(network: WithSpec, encryption: Encryption, failure?: string): Options {
  const { [ENCRYPTED_OPTION]: value = "", ...others } = withoutSwitchOptions(network.spec.Options);
  return {
    ...others,
    ...(encryption === "on" && { [ENCRYPTED_OPTION]: value }),
    [CREATED_OPTION]: createdWith(network) ?? (isEncrypted(network) ? "on" : "off"),
    ...(failure !== undefined && { [FAILURE_OPTION]: failure }),
  };
}

export function withoutSwitchOptions(options: Options = {}): Options {
  return Object.fromEntries(
    Object.entries(options).filter(([name]) => !name.startsWith(OWN_PREFIX)),
  );
}

/** The command that a message advises, in backticks. */
export function switchCommand(network: string, to: Encryption): string {
  const name = /^\w[\w.-]*$/.test(network) ? network : shellWord(network);
  return to === "on"
    ? `\`skep network update --encrypted ${name}\``
    : `\`skep network update --encrypted=false ${name}\``;
}
