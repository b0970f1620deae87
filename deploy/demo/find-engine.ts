/** Chooses the engine for the demo: Docker with a usable image, else plain processes. */
import { DemoFailure } from "./demo-failure.js";
import { dockerAt } from "./docker-at.js";
import { type DemoImage, findImage, ImageUnavailable } from "./find-image.js";

export const DEMO_ENGINES = ["auto", "docker", "process"] as const;
export type DemoEngineChoice = (typeof DEMO_ENGINES)[number];

export type DemoEngine =
  | {
      readonly kind: "docker";
      readonly socket: string;
      readonly version: string;
      readonly image: DemoImage;
    }
  | { readonly kind: "process"; readonly reason: string };

const DEFAULT_SOCKET = "/var/run/docker.sock";
/** A live engine responds in milliseconds. */
const PING_TIMEOUT_MS = 3_000;

/** @throws DemoFailure if `docker` was requested and is not usable. */
export async function findEngine(
  choice: DemoEngineChoice,
  dockerHost: string | undefined,
  signal: AbortSignal,
): Promise<DemoEngine> {
  if (choice === "process") return { kind: "process", reason: "as requested" };
  try {
    return await findDocker(dockerHost, signal);
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof EngineUnavailable || error instanceof ImageUnavailable)) throw error;
    if (choice === "docker") throw new DemoFailure(`Docker cannot be used: ${error.message}`);
    return { kind: "process", reason: error.message };
  }
}

class EngineUnavailable extends Error {}

async function findDocker(
  dockerHost: string | undefined,
  signal: AbortSignal,
): Promise<DemoEngine> {
  const configured =
    dockerHost === undefined || dockerHost === "" ? undefined : socketIn(dockerHost);
  const socket =
    configured === undefined || (await identify(configured)).kind === "skep"
      ? DEFAULT_SOCKET
      : configured;
  const answer = await identify(socket);
  if (answer.kind !== "docker")
    throw new EngineUnavailable(`no Docker engine answers at ${socket}`);
  const image = await findImage(socket, signal);
  return { kind: "docker", socket, version: answer.version, image };
}

function socketIn(dockerHost: string): string {
  if (dockerHost.startsWith("unix://")) return dockerHost.slice("unix://".length);
  throw new EngineUnavailable(
    `DOCKER_HOST is ${dockerHost}, but skepd connects to engines only over a unix socket`,
  );
}

type EndpointInfo =
  | { readonly kind: "docker"; readonly version: string }
  | { readonly kind: "skep" }
  | { readonly kind: "none" };

/** DOCKER_HOST may point to a skepd, which cannot serve as the engine of another one. */
async function identify(socketPath: string): Promise<EndpointInfo> {
  try {
    const docker = dockerAt(socketPath, PING_TIMEOUT_MS);
    // Older engines have no Platform.
    const { Version, Platform } = (await docker.version()) as {
      readonly Version: string;
      readonly Platform?: { readonly Name?: string };
    };
    return Platform?.Name === "Skep" ? { kind: "skep" } : { kind: "docker", version: Version };
  } catch {
    return { kind: "none" };
  }
}
