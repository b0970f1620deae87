/** `skep import`: takes over the services of a Docker Swarm. */
import { NS_PER_MS } from "../../shared/core/time.js";
import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { BadValueError, UsageError } from "../errors.js";
import { positiveDuration } from "../flags/amounts.js";
import { words } from "../flags/completion-sources.js";
import { type FlagSet, list, repeatable, single, text } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";
import { secretValuesOf, SHOW_VALUES_FLAG } from "../flags/show-values.js";

const ORDERS = ["start-first", "stop-first"] as const;
/** The same limit applies to the deployment of a stack. */
const TIMEOUT_MS = 600_000;

const FLAGS = {
  ...SHOW_VALUES_FLAG,
  from: text("Docker's socket on a manager of the Docker Swarm (unix:///var/run/docker.sock)", {
    completion: { kind: "files" },
  }),
  "keep-host-ports": toggle("Publish ports with mode=host as such, which needs an interruption"),
  order: single(
    "string",
    'Whether a service starts in Skep before it stops in the Docker Swarm ("start-first", "stop-first") (default: stop-first if it writes to a volume)',
    parseOrder,
    { completion: words(...ORDERS) },
  ),
  plan: {
    ...toggle("Show what would be created, and change nothing", { aliases: ["dry-run"] }),
    formerName: "dry-run",
  },
  quiet: toggle("Suppress progress output", { short: "q" }),
  secret: repeatable("list", "Value of a secret (name=file)", parseSecretFile, {
    completion: { kind: "files" },
  }),
  service: list("Hand this service over: several are handed over together"),
  stack: list("Hand over the services of this stack, together"),
  timeout: positiveDuration("Fail after this time without progress (default 10m)"),
  "with-registry-auth": toggle("Send registry authentication details to swarm agents"),
  yes: toggle("Do not ask for confirmation or the values of secrets", { short: "y" }),
} satisfies FlagSet;

export const importCommand = defineCommand({
  name: "import",
  summary: "Take over the services of a Docker Swarm",
  synopsis: "[OPTIONS] --from SOCKET",
  arguments: NO_ARGUMENTS,
  flags: FLAGS,
  async run(context, { flags }) {
    const { from, order } = flags;
    if (from === undefined) {
      throw new UsageError(
        "name the Docker Swarm, for example with --from unix:///var/run/docker.sock",
      );
    }
    const { importSwarm } = await import("../migration/import/import-swarm.js");
    let mode: "ask" | "apply" | "show" = "ask";
    if (flags.plan === true) mode = "show";
    else if (flags.yes === true) mode = "apply";
    await importSwarm(context, {
      from,
      mode,
      hostPorts: flags["keep-host-ports"] === true ? "kept" : "converted",
      secretFiles: new Map(flags.secret ?? []),
      secretValues: secretValuesOf(flags),
      services: flags.service ?? [],
      stacks: flags.stack ?? [],
      order,
      progress: flags.quiet === true ? "quiet" : "shown",
      registryAuth: flags["with-registry-auth"] === true ? "sent" : "omitted",
      timeoutMs: flags.timeout === undefined ? TIMEOUT_MS : flags.timeout / NS_PER_MS,
    });
  },
});

function parseOrder(input: string): (typeof ORDERS)[number] {
  const found = ORDERS.find((order) => order === input);
  if (found === undefined) throw new BadValueError(`must be ${ORDERS.join(" or ")}`);
  return found;
}

function parseSecretFile(input: string): readonly [name: string, file: string] {
  const [, name, file] = /^([^=]+)=(.+)$/.exec(input) ?? [];
  if (name === undefined || file === undefined) throw new BadValueError("must be name=file");
  return [name, file];
}
