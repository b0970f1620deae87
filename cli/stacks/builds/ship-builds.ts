/** Builds the images of a project for the platforms of the cluster, and pushes them. */
import { machine } from "node:os";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { canonicalArchitecture } from "../../../shared/model/constraint.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { findBuilder } from "../../images/build-locally.js";
import { putIndex } from "../../images/manifests.js";
import { requireImageStore } from "../../images/push-image.js";
import type { OutputOptions } from "./build-progress.js";
import { type BuildStep, buildSteps, type Platforms } from "./build-steps.js";
import type { PlannedBuild } from "./plan-builds.js";
import { mayKeepImage, reusableImage, SOURCES, sourcesDigest } from "./reuse.js";
import { pushBuilds, runBuilds } from "./run-builds.js";

/** Maps the name of each built image to the reference that services get, usually with a digest. */
export type BuiltImages = ReadonlyMap<string, string>;

export interface ShipOptions extends OutputOptions {
  /** The node that builds, or undefined to build with the user's own Docker. */
  readonly node: string | undefined;
}

/** @throws ClusterError */
export async function shipBuilds(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  options: ShipOptions,
): Promise<BuiltImages> {
  const { client, stdout } = context;
  await requireImageStore(client);
  const digests = new Map<string, string>();
  const annotations = new Map<string, Record<string, string>>();
  for (const build of builds.filter(({ isReusable }) => isReusable)) {
    const sources = await sourcesDigest(buildSteps([build], await platformsFor(context)));
    annotations.set(build.name, { [SOURCES]: sources });
    if (!mayKeepImage(build)) continue;
    const digest = await reusableImage(client, build.name, sources);
    if (digest === undefined) continue;
    printLine(stdout, `Keeping the image of ${build.service}, whose sources have not changed`);
    digests.set(build.name, digest);
  }
  const needed = builds.filter(({ name }) => !digests.has(name));
  for (const [name, pushed] of await buildAndPush(context, needed, options)) {
    const [only = ""] = pushed.values();
    const needsIndex = pushed.size !== 1 || annotations.has(name);
    digests.set(
      name,
      needsIndex ? await putIndex(client, name, pushed, annotations.get(name)) : only,
    );
  }
  return new Map(
    [...digests].map(([name, digest]) => [
      `${STORE_HOST}/${name}`,
      `${STORE_HOST}/${name}@${digest}`,
    ]),
  );
}

/** @returns the digests, by the name of the image and by platform */
async function buildAndPush(
  context: CommandContext,
  builds: readonly PlannedBuild[],
  { node, ...output }: ShipOptions,
): Promise<Map<string, Map<string, string>>> {
  if (builds.length === 0) return new Map();
  const [builder, steps] = await Promise.all([
    node === undefined ? findBuilder(context) : ("classic" as const),
    stepsFor(context, builds),
  ]);
  if (builder === "classic") requireClassic(steps, node);
  const options = { ...output, builder, node, platform: platformOf(machine()) };
  await runBuilds(context, steps, options);
  const pushed = new Map(builds.map(({ name }) => [name, new Map<string, string>()]));
  const digests = await pushBuilds(
    context,
    steps.filter(({ isPushed }) => isPushed),
    options,
  );
  for (const [{ build, request }, digest] of digests)
    pushed.get(build.name)?.set(request.platform, digest);
  return pushed;
}

/**
 * Returns the images of the last push, for a plan, which builds nothing. An image that was never
 * pushed gets a name that needs no lookup.
 */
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

/** Plans the steps of the builds and prints their warnings. @throws ClusterError */
async function stepsFor(
  context: CommandContext,
  builds: readonly PlannedBuild[],
): Promise<BuildStep[]> {
  const steps = buildSteps(builds, await platformsFor(context));
  for (const warning of new Set(steps.flatMap(({ warnings }) => warnings)))
    printLine(context.stderr, `WARNING: ${warning}`);
  return steps;
}

async function platformsFor({ client }: CommandContext): Promise<Platforms> {
  const ofNodes = platformsOf(await client.request("GET /nodes"));
  return { ofNodes, ofBuilder: platformOf(machine()) };
}

/** @param architecture as the kernel names it */
function platformOf(architecture: string): string {
  return `linux/${canonicalArchitecture(architecture)
    .replace(/^armv(\d)l$/, "arm/v$1")
    .replace(/^i\d86$/, "386")}`;
}

/** Includes the platforms of nodes that are down, because these may return. */
function platformsOf(nodes: readonly Node[]): string[] {
  const platforms = nodes
    .map(({ Description }) => Description.Platform?.Architecture ?? "")
    .filter((architecture) => architecture !== "")
    .map(platformOf);
  return [...new Set(platforms)].sort();
}

/** @throws UsageError */
function requireClassic(steps: readonly BuildStep[], node: string | undefined): void {
  const remedy = node === undefined ? "install Docker's buildx plugin" : "build without --build-on";
  for (const { build, request } of steps)
    for (const { key } of request.buildKitFlags)
      throw new UsageError(`services.${build.service}.build.${key} needs buildx: ${remedy}`);
}
