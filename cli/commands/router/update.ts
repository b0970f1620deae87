/** `skep router update`: changes the labels of the cluster that hold the routers' settings. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import {
  ROUTER_LABELS,
  ROUTER_SERVICE,
  type RouterSettings,
  routerSettings,
} from "../../../shared/model/router.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { BadValueError, UsageError } from "../../errors.js";
import { namesOf, words } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, list, single, text } from "../../flags/flag.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { listRoutes } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

/** The leader changes the service at once, unless an election comes between. */
const CHANGE_WITHIN_MS = 10 * SECOND_MS;

const SETTING_FLAGS = {
  "acme-binding": text("Secret with KEY-ID:HMAC-KEY, for external account binding", {
    completion: namesOf("secret"),
  }),
  "acme-check": single(
    "string",
    'Test that a name points to the cluster before an order ("on", "off")',
    (value) => {
      if (!["", "on", "off"].includes(value)) throw new BadValueError("expected on or off");
      return value;
    },
    { completion: words("on", "off") },
  ),
  "acme-directory": text("URL of the ACME directory"),
  "acme-email": text("Contact of the ACME account"),
  "acme-roots": text("PEM file with further roots to trust for the directory", {
    completion: { kind: "files" },
  }),
  "constraint-add": list("Add a placement constraint of the routers"),
  "constraint-rm": list("Remove a constraint"),
  image: text("Image with Caddy"),
  "trusted-proxy-add": list("Believe the load balancers of this range about clients' addresses"),
  "trusted-proxy-rm": list("Remove a trusted range"),
} satisfies FlagSet;

export const updateCommand = defineCommand({
  name: "update",
  summary: "Change the settings of the routers; an empty value returns to the default",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { ...SETTING_FLAGS, ...WAIT_FLAGS },
  async run(context, { flags: { detach, quiet, ...flags } }) {
    const { client, stdout } = context;
    if (Object.keys(flags).length === 0)
      throw new UsageError("nothing to change (see 'skep router update --help')");
    // An earlier release would store the labels unchecked.
    await listRoutes(client);
    const before = await unless("missing", inspectService(client, ROUTER_SERVICE));
    const { Spec, Version } = await client.request("GET /swarm");
    const body = withSettings(context, Spec, flags);
    await client.request("POST /swarm/update", { query: { version: Version.Index }, body });
    printLine(stdout, "Router updated.");
    if (detach === true || before === undefined || taskSettings(Spec) === taskSettings(body))
      return;
    if (!(await isChangedSoon(context, before))) return;
    const update = waitForService(context, {
      serviceId: before.ID,
      reference: ROUTER_SERVICE,
      requestedChange: "forward",
      before,
      progress: quiet === true ? "quiet" : "shown",
    });
    await update.catch(async (error: unknown) => {
      if (!context.interrupted.aborted) await restore(context, Spec, body);
      throw error;
    });
  },
});

/** Otherwise a node that joins or returns would get the router that fails. */
async function restore(
  { client, stderr }: CommandContext,
  former: SwarmSpec,
  sent: SwarmSpec,
): Promise<void> {
  const { Spec, Version } = await client.request("GET /swarm");
  if (former.Labels?.[ROUTER_LABELS.image] === sent.Labels?.[ROUTER_LABELS.image]) return;
  const Labels = {
    ...Spec.Labels,
    [ROUTER_LABELS.image]: former.Labels?.[ROUTER_LABELS.image] ?? "",
  };
  await client.request("POST /swarm/update", {
    query: { version: Version.Index },
    body: { ...Spec, Labels },
  });
  printLine(stderr, `The routers return to the image ${routerSettings(former).image}.`);
}

function withSettings(
  context: CommandContext,
  spec: SwarmSpec,
  flags: FlagValues<typeof SETTING_FLAGS>,
): SwarmSpec {
  const { constraints, trustedProxies } = routerSettings(spec);
  const edited = (name: "constraint" | "trusted-proxy", before: readonly string[]): string => {
    const removed = flags[`${name}-rm`] ?? [];
    const unknown = removed.find((entry) => !before.includes(entry));
    if (unknown !== undefined)
      throw new UsageError(`the router has no ${name} "${unknown}" (see 'skep router inspect')`);
    const kept = before.filter((entry) => !removed.includes(entry));
    return [...new Set([...kept, ...(flags[`${name}-add`] ?? [])])].filter(Boolean).join("\n");
  };
  const rootsFile = flags["acme-roots"];
  const acmeRoots = rootsFile && context.readText(rootsFile);
  // Every viewer can read the labels of the cluster.
  if (rootsFile && (!acmeRoots?.includes("BEGIN CERTIFICATE") || acmeRoots.includes("PRIVATE KEY")))
    throw new UsageError(`${rootsFile} must have certificates as PEM, and no private key`);
  const values: Record<keyof RouterSettings, string | undefined> = {
    image: flags.image,
    constraints: edited("constraint", constraints),
    trustedProxies: edited("trusted-proxy", trustedProxies),
    acmeDirectory: flags["acme-directory"],
    acmeEmail: flags["acme-email"],
    acmeRoots,
    acmeBinding: flags["acme-binding"],
    acmeCheck: flags["acme-check"],
  };
  const labels = new Map(Object.entries(spec.Labels ?? {}));
  for (const [key, label] of Object.entries(ROUTER_LABELS)) {
    const value = values[key as keyof RouterSettings];
    if (value === "") labels.delete(label);
    else if (value !== undefined) labels.set(label, value);
  }
  return { ...spec, Labels: Object.fromEntries(labels) };
}

/** The other settings reach running routers. */
function taskSettings(spec: SwarmSpec): string {
  const { constraints, image } = routerSettings(spec);
  return JSON.stringify([image, constraints]);
}

async function isChangedSoon(context: CommandContext, before: Service): Promise<boolean> {
  const { client, clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + CHANGE_WITHIN_MS;
  while (clock.nowMs() < deadlineMs) {
    const now = await poller.observe(() => unless("missing", inspectService(client, before.ID)));
    if (now && JSON.stringify(now.Spec) !== JSON.stringify(before.Spec)) return true;
    await poller.wait();
  }
  return false;
}
