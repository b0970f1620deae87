/** `skep node drain`: moves a node's tasks to other nodes, optionally with a plan, a wait and its volumes. */
import type { Node } from "../../../shared/docker-api/node-spec.js";
import { describeDrain } from "../../cluster/core/describe-drain.js";
import { Drain, drainRequest } from "../../cluster/drain/drain.js";
import { DRAIN_FLAGS, drainOptions } from "../../cluster/drain/drain-flags.js";
import { refuseFor } from "../../cluster/fleet.js";
import { Managers } from "../../cluster/managers.js";
import { Progress } from "../../cluster/progress.js";
import { nameOf } from "../../cluster/running-cluster.js";
import { AT_LEAST_ONE_ARGUMENT, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf } from "../../flags/completion-sources.js";
import type { FlagSet, FlagValues } from "../../flags/flag.js";
import { toggle } from "../../flags/numbers.js";
import { forEachReference } from "../../operations/for-each.js";
import { unless } from "../../optional-answer.js";
import { volumeEffects } from "../volume/node-effects.js";

const FLAGS = {
  ...DRAIN_FLAGS,
  plan: toggle("Show what would move and what would be interrupted, but change nothing"),
  wait: toggle("Wait until the tasks have ended and their replacements are ready"),
} satisfies FlagSet;

export const drainCommand = defineCommand({
  name: "drain",
  summary: "Drain one or more nodes: move their tasks to other nodes",
  synopsis: "[OPTIONS] NODE [NODE...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: FLAGS,
  async run(context, { flags, args }) {
    const { client, stderr, stdout } = context;
    if ([flags.plan, flags.wait, flags["take-volumes"]].includes(true)) {
      await drainWithPlan(context, args, flags);
      return;
    }
    if (flags.timeout !== undefined)
      throw new UsageError("--timeout needs --wait or --take-volumes");
    const body = drainRequest(drainOptions(flags));
    await forEachReference(args, async (reference) => {
      const effects = await volumeEffects(client, reference, "drain");
      await client.request("POST /skep/v1/nodes/:id/drain", { id: reference, body });
      for (const effect of effects) printLine(stderr, effect);
      const node = await unless("refused", client.request("GET /nodes/:id", { id: reference }));
      for (const reason of node?.Status.DrainWaits ?? [])
        printLine(stderr, `The drain waits: ${reason}`);
      printLine(stdout, reference);
    });
  },
});

async function drainWithPlan(
  context: CommandContext,
  references: readonly string[],
  flags: FlagValues<typeof FLAGS>,
): Promise<void> {
  const { client } = context;
  const nodes: Node[] = [];
  for (const id of references) nodes.push(await client.request("GET /nodes/:id", { id }));
  const progress = new Progress(context);
  const label = nodes.map(nameOf).join(", ");
  const drain = new Drain(progress, new Managers(context, [client]), nodes, drainOptions(flags));
  const plan = await drain.plan();
  progress.print(`Plan for ${label}:`, ...describeDrain(plan));
  if (plan.Services.length === 0) progress.print("  no task has to stop");
  refuseFor(plan.Obstacles);
  if (flags.plan === true) return;
  await drain.empty(plan);
  await drain.waitForReplacements(plan);
  progress.show(label, "drained");
}
