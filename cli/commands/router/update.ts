/** `skep router update`: changes the labels of the cluster that hold the routers' settings. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import {
  ROUTER,
  ROUTER_LABELS,
  routerSettings,
} from "../../../shared/model/settings/table/router.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { settingFlags, withSettingFlags } from "../../flags/settings.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { listRoutes } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

/** The leader changes the service at once, unless an election comes between. */
const CHANGE_WITHIN_MS = 10 * SECOND_MS;

const SETTING_FLAGS = settingFlags(ROUTER.settings, ({ syntax }) => syntax.words !== undefined);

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
    const body = withSettingFlags(context, Spec, ROUTER.settings, flags);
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
