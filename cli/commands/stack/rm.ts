/** `skep stack rm`: removes the releases, services, secrets, configs and networks of stacks. */
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import { toggle } from "../../flags/numbers.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { describeEndingStandbys } from "../../stacks/ending-standbys.js";
import { liveTasks } from "../../stacks/live-tasks.js";
import { removeObjects } from "../../stacks/remove-objects.js";
import { clusterNetworks, ofStack, oneOffsOf } from "../../stacks/stack-objects.js";

export const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove", "down"],
  summary: "Remove one or more stacks",
  synopsis: "[OPTIONS] STACK [STACK...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("stack"),
  flags: { detach: toggle("Do not wait for stack removal (default true)", { short: "d" }) },
  async run(context, { flags, args }) {
    const failures: string[] = [];
    for (const stack of args) failures.push(...(await removeStack(context, stack, flags)));
    if (failures.length > 0) throw new PartialFailureError(failures);
  },
});

/** @returns a message per failure */
async function removeStack(
  context: CommandContext,
  stack: string,
  { detach }: { readonly detach?: boolean | undefined },
): Promise<string[]> {
  const { client, stderr } = context;
  // This is first, because it also ends a deployment that would go on creating objects.
  await unless("missing", client.request("DELETE /skep/v1/stacks/:id/releases", { id: stack }));
  const [deployed, oneOffs, secrets, configs, networks] = await Promise.all([
    client.request("GET /services", ofStack(stack)),
    client.request("GET /services", oneOffsOf(stack)),
    client.request("GET /secrets", ofStack(stack)),
    client.request("GET /configs", ofStack(stack)),
    client.request("GET /networks", clusterNetworks(stack)),
  ]);
  const services = [...deployed, ...oneOffs];
  if (services.length + secrets.length + configs.length + networks.length === 0) {
    printLine(stderr, `Nothing found in stack: ${stack}`);
    return [];
  }
  const named = ({
    ID: id,
    Spec: spec,
  }: {
    readonly ID: string;
    readonly Spec: { readonly Name?: string };
  }) => ({ id, name: spec.Name ?? id });
  const endingStandbys = await describeEndingStandbys(client, services);
  const serviceFailures = await removeObjects(context, "service", services.map(named));
  const failures = [
    ...serviceFailures,
    ...(await removeObjects(context, "secret", secrets.map(named))),
    ...(await removeObjects(context, "config", configs.map(named))),
    ...(await removeObjects(
      context,
      "network",
      networks.map(({ Id: id, Name: name }) => ({ id, name })),
    )),
  ];
  if (serviceFailures.length === 0) for (const line of endingStandbys) printLine(stderr, line);
  // The tasks of a service that could not be removed would never stop.
  if (detach === false && serviceFailures.length === 0)
    for (const { ID } of services) await waitForTasks(context, ID);
  return failures;
}

async function waitForTasks(context: CommandContext, serviceId: string): Promise<void> {
  const poller = new Poller(context);
  while ((await liveTasks(context.client, serviceId)).length > 0) await poller.wait();
}
