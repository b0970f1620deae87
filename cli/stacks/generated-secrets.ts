/**
 * Creates the secrets that have `x-generate`. A volume may depend on such a value, as a database
 * does on its password, and the user has no copy of it. So the secret is created only once, and
 * lacks the label by which `stack rm` would find it.
 */
import { randomBytes } from "node:crypto";

import type { Client } from "../daemon/client.js";
import type { StackSpec } from "./specs/stack-spec.js";

const RANDOM_BYTES = 16;

/**
 * Adds each generated secret that the cluster lacks to the secrets of the stack. The values are
 * hexadecimal, so they need no quotes in any format.
 */
export async function withGeneratedSecrets(client: Client, stack: StackSpec): Promise<StackSpec> {
  if (stack.generatedSecrets.length === 0) return stack;
  const existing = await client.request("GET /secrets");
  const missing = stack.generatedSecrets
    .filter(({ Name }) => !existing.some(({ Spec }) => Spec.Name === Name))
    .map((spec) => ({ ...spec, Data: btoa(randomBytes(RANDOM_BYTES).toString("hex")) }));
  return { ...stack, secrets: [...stack.secrets, ...missing] };
}

export function isGenerated({ generatedSecrets }: StackSpec, name = ""): boolean {
  return generatedSecrets.some(({ Name }) => Name === name);
}
