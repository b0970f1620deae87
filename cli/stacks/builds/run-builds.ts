/** Runs the steps of builds, at the same time where the builder allows it, and pushes their images. */
import { Limiter } from "../../../shared/async/limiter.js";
import { runConcurrently } from "../../../shared/async/run-concurrently.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import { type CommandContext, printLine } from "../../context.js";
import { type Builder, buildLocally } from "../../images/build-locally.js";
import { buildOnNode } from "../../images/build-on-node.js";
import { isRemoteContext } from "../../images/build-request.js";
import { confirmImage } from "../../images/former-image.js";
import { inspectImage } from "../../images/programs.js";
import { pushImage } from "../../images/push-image.js";
import { BuildProgress, type OutputOptions } from "./build-progress.js";
import { type BuildStep, isSameBuild } from "./build-steps.js";

/** More parallel builds would mostly compete for memory. */
const BUILDS_AT_ONCE = 4;

export interface RunOptions extends OutputOptions {
  readonly builder: Builder;
  /** The node that builds, or undefined to build with the user's own Docker. */
  readonly node: string | undefined;
  /** The platform of this machine. */
  readonly platform: string;
}

interface BuildOptions extends RunOptions {
  readonly progress: BuildProgress;
  readonly isAlone: boolean;
}

/**
 * @param steps in an order in which each step follows the steps of its base images
 * @throws ClusterError after the other builds have ended
 */
export async function runBuilds(
  context: CommandContext,
  steps: readonly BuildStep[],
  options: RunOptions,
): Promise<void> {
  const distinct = steps.filter((step) => steps.find((other) => isSameBuild(step, other)) === step);
  // The classic builder pulls a base image for each platform under the same name.
  const limit = options.builder === "buildx" ? Math.min(BUILDS_AT_ONCE, distinct.length) : 1;
  const builds = new Limiter(limit);
  const progress = new BuildProgress(context, options);
  const begun: Promise<void>[] = [];
  const loops = distinct.map((step) => (interrupted: AbortSignal) => {
    const same = steps.filter((other) => isSameBuild(step, other));
    const run = (): Promise<void> =>
      build({ ...context, interrupted }, step, same, {
        ...options,
        progress,
        isAlone: limit === 1,
      });
    // Only the builder knows the bases of a Dockerfile behind a URL.
    const mayHaveBases = step.request.hasBases || isRemoteContext(step.request.context);
    const bases = Promise.all(mayHaveBases ? begun : []);
    const done = bases.then(() => builds.run(run, interrupted));
    begun.push(done);
    return done;
  });
  try {
    await runConcurrently(context.interrupted, loops);
  } finally {
    if (!context.interrupted.aborted) progress.printFailedLog();
  }
}

/** @param same the steps that get their image from this build */
async function build(
  context: CommandContext,
  { name, request }: BuildStep,
  same: readonly BuildStep[],
  { builder, isAlone, node, platform, progress }: BuildOptions,
): Promise<void> {
  const subject = `${same.map((step) => step.build.service).join(", ")} for ${request.platform}`;
  // The developer's own names must not get an image that this machine cannot run.
  const getsUserTags = node !== undefined || request.platform === platform;
  const tags = same.flatMap((step) => [
    `${STORE_HOST}/${step.name}`,
    ...(getsUserTags ? step.request.tags : []),
  ]);
  const tagged = { ...request, tags };
  const what = `the build of ${subject}`;
  const prefix = isAlone ? "" : `${name.replace(/^.*\/|:latest/g, "")} | `;
  await progress.build(`Building ${subject}`, prefix, (onLine) =>
    node === undefined
      ? buildLocally(context, tagged, { builder, what, onLine })
      : context.client.repeatAfterLoss(() => buildOnNode(context, tagged, { node, what, onLine })),
  );
}

/**
 * Pushes the images one after the other, so that shared layers are compressed and sent once.
 * @returns the digest of each step's image
 * @throws ClusterError
 */
export async function pushBuilds(
  context: CommandContext,
  steps: readonly BuildStep[],
  { node, ...output }: RunOptions,
): Promise<Map<BuildStep, string>> {
  const { client, stdout } = context;
  const confirm = ({ name }: BuildStep): Promise<string | undefined> =>
    confirmImage(client, name, inspectImage(context, `${STORE_HOST}/${name}`));
  const unchanged = node === undefined ? await Promise.all(steps.map(confirm)) : [];
  const digests = new Map<BuildStep, string>();
  for (const [at, step] of steps.entries()) {
    const { name } = step;
    const image = `${STORE_HOST}/${name}`;
    const known = unchanged[at];
    if (known !== undefined) {
      printLine(stdout, `The cluster already has ${image}`);
      digests.set(step, known);
      continue;
    }
    const relatives = steps.filter((other) => other !== step).map((other) => other.name);
    const digest = await new BuildProgress(context, output).push(`Pushing ${image}`, (display) =>
      pushImage(context, { image, name, node, display, relatives }),
    );
    digests.set(step, digest);
  }
  return digests;
}
