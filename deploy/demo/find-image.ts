/**
 * Finds an image with a shell for the demo's tasks: one that the engine has, one pulled from a
 * registry, or one built from a static busybox. Each candidate is tested by running a container.
 */
import type Docker from "dockerode";

import { ensureImage, IMAGE } from "../provision/image.mjs";
import { dockerAt } from "./docker-at.js";

export interface DemoImage {
  readonly name: string;
  /** An image that the demo built is removed at the end. */
  readonly origin: "present" | "pulled" | "made";
}

export class ImageUnavailable extends Error {}

/** Small images that are often present. */
const COMMON_IMAGES = ["busybox:latest", IMAGE, "alpine:latest"];
const PULLED_IMAGE = "busybox:latest";
/** The timeout is enough for 2 MB on a slow connection. */
const PULL_TIMEOUT_MS = 30_000;

/** @throws ImageUnavailable if no candidate works. */
export async function findImage(socket: string, signal: AbortSignal): Promise<DemoImage> {
  const docker = dockerAt(socket);
  const tags = new Set((await docker.listImages()).flatMap(({ RepoTags }) => RepoTags ?? []));
  for (const name of COMMON_IMAGES) {
    if (tags.has(name) && (await canRun(docker, name))) return { name, origin: "present" };
  }
  signal.throwIfAborted();
  if (await pull(docker, signal)) return { name: PULLED_IMAGE, origin: "pulled" };
  signal.throwIfAborted();
  if (await buildImage(docker, socket)) return { name: IMAGE, origin: "made" };
  throw new ImageUnavailable(
    `its engine has no busybox image, cannot pull ${PULLED_IMAGE}, and there is no static busybox to build one from`,
  );
}

export async function removeImage(docker: Docker, { name, origin }: DemoImage): Promise<void> {
  if (origin !== "made") return;
  // Fails while another demo uses the image; the last one removes it.
  await docker
    .getImage(name)
    .remove()
    .catch(() => undefined);
}

async function pull(docker: Docker, signal: AbortSignal): Promise<boolean> {
  const abortSignal = AbortSignal.any([signal, AbortSignal.timeout(PULL_TIMEOUT_MS)]);
  try {
    const progress = await docker.pull(PULLED_IMAGE, { abortSignal });
    await waitForProgress(docker, progress);
    return await canRun(docker, PULLED_IMAGE);
  } catch {
    return false; // no network or no such image: the next candidate is tried
  }
}

/** Builds the image from this machine's busybox, or from Debian's. */
async function buildImage(docker: Docker, socket: string): Promise<boolean> {
  try {
    await ensureImage(socket);
    return await canRun(docker, IMAGE);
  } catch {
    return false;
  }
}

/** Runs a container: only that reveals a dynamically linked busybox or a wrong CPU architecture. */
async function canRun(docker: Docker, name: string): Promise<boolean> {
  const trial = await docker.createContainer({
    Image: name,
    Cmd: ["/bin/sh", "-c", "sleep 0"],
    HostConfig: { NetworkMode: "none" },
  });
  try {
    await trial.start();
    const { StatusCode } = (await trial.wait()) as { StatusCode: number };
    return StatusCode === 0;
  } catch {
    return false;
  } finally {
    await trial.remove({ force: true });
  }
}

/** The engine reports a failure only in the last line of the progress stream. */
function waitForProgress(docker: Docker, progress: NodeJS.ReadableStream): Promise<void> {
  return new Promise((resolve, reject) => {
    docker.modem.followProgress(progress, (error: Error | null) => {
      if (error === null) resolve();
      else reject(error);
    });
  });
}
