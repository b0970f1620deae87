/**
 * Resolves an image tag to its digest, so that every node runs the same image, and reads the
 * supported platforms.
 */
import type { DistributionInspect } from "../../shared/docker-api/engine-bodies.js";
import type { Platform } from "../../shared/docker-api/platform.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { containerOptions } from "../../shared/model/container-options.js";
import type { CommandContext } from "../context.js";
import { DaemonResponseError } from "../errors.js";

/** Limits how long an unreachable registry delays the creation of a service. */
const LOOKUP_TIMEOUT_MS = 15_000;
const HTTP_NOT_IMPLEMENTED = 501;
const HTTP_GATEWAY_TIMEOUT = 504;

/** `nginx` → `nginx:latest`; an image with a tag or digest is unchanged. */
export function withDefaultTag(image: string): string {
  const name = image.slice(image.lastIndexOf("/") + 1);
  return image === "" || /[:@]/.test(name) ? image : `${image}:latest`;
}

/**
 * Pins the image to its digest. If the lookup fails, an unchanged image keeps its former digest.
 * Otherwise an outage of the registry would replace the tasks by tasks that cannot pull the image.
 * @param before the template that `task` replaces
 * @param elsewhere finds a replacement for an image that gets no digest, and may print why
 */
export async function pinImage(
  context: CommandContext,
  task: TaskSpec,
  registryAuth: string | undefined,
  before?: TaskSpec,
  elsewhere?: (image: string) => Promise<string | undefined>,
): Promise<TaskSpec> {
  const image = task.ContainerSpec?.Image ?? "";
  if (image === "" || image.includes("@") || prefersLocalImage(task)) return task;
  const found = await lookUp(context, image, registryAuth);
  if (found === "no-engine") return task;
  const digest = found?.Descriptor?.digest;
  if (digest !== undefined)
    return pinned(task, `${image}@${digest}`, (found?.Platforms ?? []).map(platformOf));
  const kept = withFormerDigest(task, before);
  const other = kept === task ? await elsewhere?.(image) : undefined;
  if (other !== undefined) return pinned(task, other, []);
  context.stderr.write(
    kept === task
      ? `image ${image} could not be accessed on a registry to record its digest. Each node will access ` +
          `it independently, possibly leading to different nodes running different versions of it.\n`
      : `image ${image} could not be accessed on a registry. It keeps the digest that it has.\n`,
  );
  return kept;
}

/** A digest would make nodes pull an image although they have one of that name. */
function prefersLocalImage({ ContainerSpec }: TaskSpec = {}): boolean {
  return ["missing", "never"].includes(containerOptions(ContainerSpec).pull ?? "");
}

/** Takes over the digest and platforms of `before` if that has the same image. */
export function withFormerDigest(task: TaskSpec, before: TaskSpec | undefined): TaskSpec {
  const former = before?.ContainerSpec?.Image ?? "";
  if (!former.startsWith(`${task.ContainerSpec?.Image ?? ""}@`)) return task;
  return pinned(task, former, before?.Placement?.Platforms ?? []);
}

function pinned(task: TaskSpec, image: string, platforms: Platform[]): TaskSpec {
  return {
    ...task,
    ContainerSpec: { ...task.ContainerSpec, Image: image },
    ...(platforms.length === 0 ? {} : { Placement: { ...task.Placement, Platforms: platforms } }),
  };
}

/** @returns `no-engine` if the host has no container engine, and undefined if the lookup fails */
async function lookUp(
  { client, clock }: CommandContext,
  image: string,
  registryAuth: string | undefined,
): Promise<DistributionInspect | "no-engine" | undefined> {
  const timeout = new AbortController();
  const timer = clock.after(LOOKUP_TIMEOUT_MS, () => {
    timeout.abort(
      new DaemonResponseError(HTTP_GATEWAY_TIMEOUT, "the registry did not answer in time"),
    );
  });
  try {
    return await client.request("GET /distribution/*name/json", {
      name: image,
      signal: timeout.signal,
      headers: registryAuth === undefined ? {} : { "x-registry-auth": registryAuth },
    });
  } catch (error) {
    if (!(error instanceof DaemonResponseError)) throw error;
    return error.httpStatus === HTTP_NOT_IMPLEMENTED ? "no-engine" : undefined;
  } finally {
    timer.cancel();
  }
}

/** Manifests say "arm" where nodes report "armv7l": an empty architecture matches all of them. */
function platformOf(platform: { readonly architecture?: string; readonly os?: string }): Platform {
  const architecture = platform.architecture ?? "";
  return {
    Architecture: architecture.toLowerCase() === "arm" ? "" : architecture,
    OS: platform.os ?? "",
  };
}
