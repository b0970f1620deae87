/** `skep router update`: changes the labels of the cluster that hold the routers' settings. */
import { randomUUID } from "node:crypto";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { RouteList } from "../../../shared/docker-api/routes.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { SwarmSpec } from "../../../shared/docker-api/swarm-spec.js";
import { FLOATING_SERVICE } from "../../../shared/model/floating-address.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import {
  chosenRouterImage,
  ROUTER,
  routerSettings,
} from "../../../shared/model/settings/table/router.js";
import { defineCommand, NO_ARGUMENTS } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError, UsageError } from "../../errors.js";
import { settingFlags, withSettingFlags } from "../../flags/settings.js";
import { inspectService, WAIT_FLAGS } from "../../operations/apply-update.js";
import { waitForFloatingAddresses } from "../../operations/floating-addresses.js";
import { followOperation, readOperation, resultOf } from "../../operations/follow-operation.js";
import { listRoutes, printRouterWarnings, routerImage } from "../../operations/routes.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { waitForService } from "../../output/progress/wait-for-service.js";

/** The leader changes the service at once, unless an election comes between. */
const CHANGE_WITHIN_MS = 10 * SECOND_MS;

const SETTING_FLAGS = settingFlags(ROUTER.settings, ({ syntax }) => syntax.words !== undefined);

type ImageSetting = "floatingImage" | "image";

type TaskSetting = ImageSetting | "constraints";

interface SettingsChange {
  readonly former: SwarmSpec;
  readonly sent: SwarmSpec;
  /** The routes as they were before the change. */
  readonly routes: RouteList;
  readonly progress: "quiet" | "shown";
}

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
    const routes = await listRoutes(client);
    const router = await unless("missing", inspectService(client, ROUTER_SERVICE));
    const keepalived = await unless("missing", inspectService(client, FLOATING_SERVICE));
    const { Spec, Version } = await client.request("GET /swarm");
    const body = withSettingFlags(context, Spec, ROUTER.settings, flags);
    const operation = randomUUID();
    await client.request("POST /swarm/update", {
      query: { version: Version.Index, operation },
      body,
    });
    printLine(stdout, "Router updated.");
    if (chosenRouterImage(body) === undefined)
      printRouterWarnings(context, await unless("failed", client.request("GET /skep/v1/routes")));
    if (detach === true) return;
    const change = {
      former: Spec,
      sent: body,
      routes,
      progress: quiet === true ? "quiet" : "shown",
    } as const;
    const addresses = routerSettings(body).floatingAddresses;
    const isOperation = (await unless("missing", readOperation(client, operation))) !== undefined;
    if (isOperation) await followImageChange(context, operation, change);
    // Managers of earlier releases store the settings, and begin no operation.
    const isUnwatched = (image: ImageSetting): boolean => !isOperation && differs(change, image);
    if (router !== undefined && (isUnwatched("image") || differs(change, "constraints")))
      await waitForTasks(context, router, "image", change);
    if (keepalived !== undefined && addresses.length > 0 && isUnwatched("floatingImage"))
      await waitForTasks(context, keepalived, "floatingImage", change);
    const removed = routerSettings(Spec).floatingAddresses.filter(
      (address) => !addresses.includes(address),
    );
    // A command that is repeated after a failure changes nothing, and must not succeed for that reason.
    if (Object.keys(flags).some((name) => /^(?:floating|constraint)-/.test(name)))
      await waitForFloatingAddresses(context, removed);
  },
});

function differs({ former, routes, sent }: SettingsChange, setting: TaskSetting): boolean {
  return valueOf(setting, former, routes) !== valueOf(setting, sent, routes);
}

function valueOf(setting: TaskSetting, spec: SwarmSpec, routes: RouteList): string {
  return setting === "image" ? routerImage(spec, routes) : String(routerSettings(spec)[setting]);
}

/** Only images and constraints replace tasks. The other settings reach the running tasks. */
async function waitForTasks(
  context: CommandContext,
  before: Service,
  image: ImageSetting,
  change: SettingsChange,
): Promise<void> {
  if (!(await isChangedSoon(context, before))) return;
  const update = waitForService(context, {
    serviceId: before.ID,
    reference: before.Spec.Name ?? before.ID,
    requestedChange: "forward",
    before,
    progress: change.progress,
  });
  await update.catch((error: unknown) => {
    if (!context.interrupted.aborted && differs(change, image)) {
      const former = valueOf(image, change.former, change.routes);
      const command =
        image === "image"
          ? `skep router update --image ${former}`
          : `skep router update --floating-image ${former}`;
      printLine(context.stderr, `To return to the former image: ${command}`);
    }
    throw error;
  });
}

/** The leader returns to the former image if the new image fails. */
async function followImageChange(
  context: CommandContext,
  id: string,
  change: SettingsChange,
): Promise<void> {
  const isShown = (): boolean => change.progress === "shown";
  const ended = await followOperation(context, id, {
    onInterrupt: "detach",
    showsLine: isShown,
    showsRow: isShown,
  });
  if (ended.State !== "succeeded") throw new PartialFailureError([resultOf(ended)]);
}

async function isChangedSoon(context: CommandContext, before: Service): Promise<boolean> {
  const { client, clock } = context;
  const poller = new Poller(context);
  const deadlineMs = clock.nowMs() + CHANGE_WITHIN_MS;
  while (clock.nowMs() < deadlineMs) {
    const now = await unless("missing", inspectService(client, before.ID));
    if (now && JSON.stringify(now.Spec) !== JSON.stringify(before.Spec)) return true;
    await poller.wait();
  }
  return false;
}
