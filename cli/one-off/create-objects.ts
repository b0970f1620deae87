/** Creates the networks, secrets and configs that a one-off task needs, without a deployment. */
import type { NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { FileStep } from "../../shared/docker-api/stack-plan.js";
import { type CommandContext, printLine } from "../context.js";
import { isGenerated } from "../stacks/generated-secrets.js";
import type { StackSpec } from "../stacks/specs/stack-spec.js";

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

export async function deployFiles(
  { client, stdout }: CommandContext,
  stack: StackSpec,
  kind: "secret" | "config",
  steps: readonly FileStep[],
): Promise<void> {
  for (const spec of stack[`${kind}s`]) {
    const { Name: name = "" } = spec;
    const step = steps.find((candidate) => candidate.Name === name)?.Do ?? "keep";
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
      await client.request(`POST /skep/v1/${kind}s/:id/rotate`, {
        id: name,
        body: { Data: spec.Data ?? "" },
      });
    }
    // The object is read for its labels.
    const { ID: id, Version } = await client.request(`GET /${kind}s/:id`, { id: name });
    const query = { version: Version.Index };
    await client.request(`POST /${kind}s/:id/update`, { id, query, body: spec });
  }
}
