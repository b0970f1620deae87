/** `skep route retry`: orders failed certificates now, and waits for the outcome. */
import { MINUTE_MS } from "../../../shared/core/time.js";
import type { RouteList } from "../../../shared/docker-api/routes.js";
import { printable } from "../../../shared/printable-text.js";
import { defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { toggle } from "../../flags/numbers.js";
import { listRoutes } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";

/** This is enough time for the record of a DNS challenge to spread. */
const WAIT_MINUTES = 10;

interface Outcome {
  readonly name: string;
  /** The problem is undefined once the certificate has been issued. */
  readonly problem: string | undefined;
  readonly isPending: boolean;
}

export const retryCommand = defineCommand({
  name: "retry",
  summary: "Order the certificate of a host name, or all that have failed, again now",
  synopsis: "[OPTIONS] [NAME]",
  arguments: { min: 0, max: 1 },
  flags: {
    detach: toggle("Exit immediately instead of waiting for the certificates", { short: "d" }),
  },
  async run(context, { args: [given], flags }) {
    const { client, stdout } = context;
    const body = given === undefined ? {} : { Name: given };
    const answer = await unless("missing", client.request("POST /skep/v1/routes/retry", { body }));
    if (answer === undefined)
      throw new UsageError("the managers cannot retry certificates yet: update their skepd");
    if (answer.Certificates.length === 0)
      printLine(stdout, "Nothing to retry: no certificate is missing or due for renewal");
    const failures: string[] = [];
    const names: string[] = [];
    for (const { LimitedUntil: until, Name: name } of answer.Certificates) {
      if (until === undefined) names.push(name);
      else failures.push(`${name}: the authority's rate limits allow no attempt before ${until}`);
    }
    for (const name of names) printLine(stdout, `Ordering a certificate for ${name}`);
    const isAwaited = flags.detach !== true && names.length > 0;
    for (const { name, problem } of isAwaited ? await waitForOrders(context, names) : []) {
      if (problem === undefined) printLine(stdout, `${name} has its certificate`);
      else failures.push(printable(`${name}: ${problem}`));
    }
    if (failures.length > 0) throw new PartialFailureError(failures);
  },
});

async function waitForOrders(
  context: CommandContext,
  names: readonly string[],
): Promise<Outcome[]> {
  const { client, clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + WAIT_MINUTES * MINUTE_MS;
  for (;;) {
    const outcomes = outcomesIn(await listRoutes(client), names);
    if (clock.nowMs() >= deadlineMs || !outcomes.some(({ isPending }) => isPending))
      return outcomes;
    poller.backOff();
    await poller.wait();
  }
}

function outcomesIn({ Routes }: RouteList, names: readonly string[]): Outcome[] {
  const orders = new Map(Routes.map((route) => [route.URL.split("/")[2], route.Certificate.Order]));
  return names.map((name) => {
    const { Problem, State } = orders.get(name) ?? { Problem: "it is no longer being ordered" };
    const isPending = State === "pending";
    const problem = isPending
      ? `no result after ${WAIT_MINUTES} minutes: ${Problem ?? ""}`
      : Problem;
    return { name, problem, isPending };
  });
}
