/** Creates the networks, secrets and configs of a stack, and removes what it no longer has. */
import type { NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { FileStep } from "../../shared/docker-api/stack-plan.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { UsageError } from "../errors.js";
import { unless } from "../optional-answer.js";
import { isGenerated } from "./generated-secrets.js";
import type { StackNetworks } from "./specs/networks.js";
import type { StackSpec } from "./specs/stack-spec.js";
import { ofStack } from "./stack-objects.js";

/**
 * The networks that a deployment must create.
 * @throws UsageError if an external network does not exist, or only on this host
 */
export async function missingNetworks(
  client: Client,
  stack: string,
  { created, external }: StackNetworks,
): Promise<NetworkCreateRequest[]> {
  for (const name of external) {
    const network = await unless("missing", client.request("GET /networks/:id", { id: name }));
    if (network?.Scope === "swarm") continue;
    throw new UsageError(
      network === undefined
        ? `network "${name}" is declared as external, but could not be found. You need to create a swarm-scoped network before the stack is deployed`
        : `network "${name}" is declared as external, but it is not in the right scope: "${network.Scope ?? ""}" instead of "swarm"`,
    );
  }
  const existing = await client.request("GET /networks", ofStack(stack));
  return created.filter((network) => !existing.some(({ Name: name }) => name === network.Name));
}

export async function createNetworks(
  { client, stderr, stdout }: CommandContext,
  networks: readonly NetworkCreateRequest[],
): Promise<void> {
  for (const network of networks) {
    printLine(stdout, `Creating network ${network.Name ?? ""}`);
    const created = await client.request("POST /networks/create", {
      body: network,
    });
    if (created.Warning) printLine(stderr, `WARNING: ${created.Warning}`);
  }
}

/** A rotation leaves out the services of the stack: each is updated once, in its turn. */
export async function deployFiles(
  { client, stdout }: CommandContext,
  stack: StackSpec,
  kind: "secret" | "config",
  steps: readonly FileStep[],
): Promise<void> {
  for (const spec of stack[`${kind}s`]) {
    const { Name: name = "" } = spec;
    const step = steps.find((one) => one.Name === name)?.Do ?? "keep";
    if (step === "keep") continue;
    if (step === "create") {
      printLine(stdout, `Creating ${kind} ${name}`);
      await client.request(`POST /${kind}s/create`, { body: spec });
      continue;
    }
    // Another client has generated it since this one looked.
    if (kind === "secret" && isGenerated(stack, name)) continue;
    if (step === "rotate") {
      printLine(stdout, `Rotating ${kind} ${name}`);
      const Except = stack.services.flatMap((service) => service.spec.Name ?? []);
      await client.request(`POST /skep/v1/${kind}s/:id/rotate`, {
        id: name,
        body: { Data: spec.Data ?? "", Except },
      });
    }
    // The object is read for its labels.
    const { ID: id, Version } = await client.request(`GET /${kind}s/:id`, { id: name });
    const query = { version: Version.Index };
    await client.request(`POST /${kind}s/:id/update`, { id, query, body: spec });
  }
}

/** Services that the Compose files no longer have. */
export function unusedServices({ services }: StackSpec, existing: readonly Service[]): Service[] {
  const names = new Set(services.map(({ spec }) => spec.Name));
  return existing.filter(({ Spec: spec }) => !names.has(spec.Name));
}
