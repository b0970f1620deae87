/** How to join a cluster: a YAML or JSON file with the addresses of managers and a join token. */
import { parseJoinToken } from "../../../manager/certificates/ca/core/join-token.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { NodeRole } from "../../../shared/model/node.js";
import { readFields } from "../../../shared/yaml-fields.js";

export interface JoinDocument {
  /** `HOST[:PORT]`; at least one. */
  readonly managers: readonly string[];
  readonly token: string;
}

const TOKEN_KEYS = { worker: "worker-token", manager: "manager-token" } as const;
const KEYS = ["managers", ...Object.values(TOKEN_KEYS)];

/**
 * @param name of the source, for messages
 * @throws InvalidArgumentError with the line of a mistake, and without the token
 */
export function parseJoinDocument(bytes: Uint8Array, name: string, role: NodeRole): JoinDocument {
  const values = new Map(readFields(bytes, name, KEYS).map(({ key, value }) => [key, value]));
  const managers = asList(values.get("managers"));
  const [token] = asList(values.get(TOKEN_KEYS[role]));
  if (managers.length === 0) throw new InvalidArgumentError(`${name} names no managers`);
  if (token === undefined) throw new InvalidArgumentError(`${name} has no ${TOKEN_KEYS[role]}`);
  parseJoinToken(token);
  return { managers, token };
}

function asList(value: string | readonly string[] | undefined): readonly string[] {
  if (value === undefined) return [];
  return typeof value === "string" ? [value] : value;
}

/** The cluster that has published the document; undefined for a person or an earlier release. */
export function publisherOf(bytes: Uint8Array): string | undefined {
  return /^# cluster: (\w+)/m.exec(Buffer.from(bytes).toString())?.[1];
}

/** Equal clusters give equal texts. The id is in a comment, as earlier releases refuse other keys. */
export function formatJoinDocument(
  { clusterId, managers, token }: JoinDocument & { readonly clusterId: string },
  role: NodeRole,
): string {
  // The addresses are quoted as JSON, because YAML reads `[::1]:2377` as a list.
  const addresses = managers.toSorted().map((address) => JSON.stringify(address));
  return (
    `# How to join this cluster as a ${role}: written by skepd, and a secret.\n` +
    `# cluster: ${clusterId}\n` +
    `managers: [${addresses.join(", ")}]\n${TOKEN_KEYS[role]}: ${token}\n`
  );
}
