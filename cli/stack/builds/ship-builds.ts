/** Builds the images of a project for the platforms of the cluster, and pushes them. */
import { machine } from "node:os";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { canonicalArchitecture } from "../../../shared/model/constraint.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { buildLocally, findBuilder } from "../../images/build-locally.js";
import { buildOnNode } from "../../images/build-on-node.js";
import { putIndex } from "../../images/manifests.js";
import { pushImage, requireImageStore } from "../../images/push-image.js";
import { createDisplay, NO_DISPLAY } from "../../output/progress/display.js";
import { type BuildStep, buildSteps, isSameBuild } from "./build-steps.js";
import type { PlannedBuild } from "./plan-builds.js";

/** The image that services get, by the name that they have so far. */
export type BuiltImages = ReadonlyMap<string, string>;

export interface ShipOptions {
  /** Undefined for the user's own Docker. */
  readonly node: string | undefined;
  readonly isQuiet: boolean;
}

/** @throws ClusterError */
export async function shipBuilds(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  { isQuiet, node }: ShipOptions,
): Promise<BuiltImages> {
  const { client, stdout } = context;
  await requireImageStore(client);
  const builder = node === undefined ? await findBuilder(context) : "classic";
  const steps = await stepsFor(context, builds);
  if (builder === "classic") requireClassic(steps, node);
  const pushed = new Map(builds.map(({ name }) => [name, new Map<string, string>()]));
  for (const step of steps) {
    const { build: planned, isPushed, name, request } = step;
    const image = `${STORE_HOST}/${name}`;
    const same = steps.filter((other) => isSameBuild(step, other));
    if (same[0] === step) {
      const subject = `${same.map((one) => one.build.service).join(", ")} for ${request.platform}`;
      // The developer's own names must not get an image that this machine cannot run.
      const isOwn = node !== undefined || request.platform === platformOf(machine());
      const tags = same.flatMap((one) => [
        `${STORE_HOST}/${one.name}`,
        ...(isOwn ? one.request.tags : []),
      ]);
      const [build, what] = [{ ...request, tags }, `the build of ${subject}`];
      printLine(stdout, `Building ${subject}`);
      if (node === undefined) await buildLocally(context, build, { builder, isQuiet, what });
      else await client.repeatAfterLoss(() => buildOnNode(context, build, { node, isQuiet, what }));
    }
    if (!isPushed) continue;
    printLine(stdout, `Pushing ${image}`);
    const display = isQuiet ? NO_DISPLAY : createDisplay(stdout);
    const digest = await pushImage(context, { image, name, node, display });
    pushed.get(planned.name)?.set(request.platform, digest);
  }
  const images = new Map<string, string>();
  for (const [name, digests] of pushed) {
    const [only = ""] = digests.values();
    const digest = digests.size === 1 ? only : await putIndex(client, name, digests);
    images.set(`${STORE_HOST}/${name}`, `${STORE_HOST}/${name}@${digest}`);
  }
  return images;
}

/** For a plan, which builds nothing: the images of the last push. A new one gets a name that needs no lookup. */
export async function lastBuilds(
  context: CommandContext,
  builds: readonly PlannedBuild[],
): Promise<BuiltImages> {
  const { client, stdout } = context;
  await requireImageStore(client);
  await stepsFor(context, builds);
  const services = builds.map(({ service }) => service).join(", ");
  printLine(
    stdout,
    `A plan builds nothing, so it does not show changes of the sources of ${services}.`,
  );
  const stored = await client.request("GET /skep/v1/images");
  return new Map(
    builds.map(({ name }) => {
      const image = `${STORE_HOST}/${name}`;
      const digest = stored.find(({ Names }) => Names.includes(image))?.ID;
      return [image, digest === undefined ? name : `${image}@${digest}`];
    }),
  );
}

/** Prints their warnings. @throws ClusterError */
async function stepsFor(
  { client, stderr }: CommandContext,
  builds: readonly PlannedBuild[],
): Promise<BuildStep[]> {
  const ofNodes = platformsOf(await client.request("GET /nodes"));
  const steps = buildSteps(builds, { ofNodes, ofBuilder: platformOf(machine()) });
  for (const warning of new Set(steps.flatMap(({ warnings }) => warnings)))
    printLine(stderr, `WARNING: ${warning}`);
  return steps;
}

/** @param architecture as the kernel names it */
function platformOf(architecture: string): string {
  return `linux/${canonicalArchitecture(architecture)
    .replace(/^armv(\d)l$/, "arm/v$1")
    .replace(/^i\d86$/, "386")}`;
}

/** Nodes that are down count, because they may return. */
function platformsOf(nodes: readonly Node[]): string[] {
  const platforms = nodes.flatMap(({ Description: { Platform } }) =>
    Platform?.Architecture ? platformOf(Platform.Architecture) : [],
  );
  return [...new Set(platforms)].sort();
}

/** @throws UsageError */
function requireClassic(steps: readonly BuildStep[], node: string | undefined): void {
  const remedy = node === undefined ? "install Docker's buildx plugin" : "build without --build-on";
  for (const { build, request } of steps)
    for (const { key } of request.buildKitFlags)
      throw new UsageError(`services.${build.service}.build.${key} needs buildx: ${remedy}`);
}
