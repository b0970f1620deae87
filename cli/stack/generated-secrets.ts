/**
 * Secrets with `x-generate`. A volume may depend on such a value, as a database does on its password, and
 * the user has no copy of it. So it is created once, and lacks the label by which `stack rm` would find it.
 */
import { randomBytes } from "node:crypto";

import { STACK_LABEL } from "../../shared/model/stack.js";
import type { Client } from "../daemon/client.js";
import type { StackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";

const RANDOM_BYTES = 16;

/** Adds those that the cluster lacks to the secrets. Hexadecimal digits need no quotes in any format. */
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

/** A secret that came from a file until now keeps its value, and loses the stack's label. */
export async function adoptSecrets(client: Client, stack: StackSpec): Promise<void> {
  if (stack.generatedSecrets.length === 0) return;
  const labelled = await client.request("GET /secrets", ofStack(stack.name));
  for (const { ID: id, Spec, Version } of labelled) {
    if (!isGenerated(stack, Spec.Name)) continue;
    const { [STACK_LABEL]: _stack, ...Labels } = Spec.Labels ?? {};
    const query = { version: Version.Index };
    await client.request("POST /secrets/:id/update", { id, query, body: { ...Spec, Labels } });
  }
}
