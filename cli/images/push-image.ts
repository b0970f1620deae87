/** Sends an image to the cluster, from the user's own Docker or from the engine of a node. */
import { EngineClient } from "../../shared/engine/engine-client.js";
import { LoopbackUnreachableError, pushStored } from "../../shared/images/engine-transfer.js";
import { relayTo } from "../../shared/images/loopback-registry.js";
import { parseImageReference } from "../../shared/model/image-reference.js";
import type { CommandContext } from "../context.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError, UsageError } from "../errors.js";
import type { ProgressDisplay } from "../output/progress/display.js";
import { askProgram } from "./programs.js";
import { type ArchivePush, pushArchive } from "./push-archive.js";
import { followPush } from "./push-progress.js";

export interface PushRequest extends ArchivePush {
  /** The name of the image in the engine that has it. */
  readonly image: string;
  /** The image's `repository:tag` in the cluster. */
  readonly name: string;
  /** The node that has the image, or undefined for the user's own Docker. */
  readonly node: string | undefined;
  readonly display: ProgressDisplay;
}

/** Call it before a push or a build, whose errors would not name this cause. @throws ClusterError */
export async function requireImageStore(client: Client): Promise<void> {
  await client.request("GET /skep/v1/images").catch((cause: unknown) => {
    if (!(cause instanceof DaemonResponseError && cause.httpStatus === 404)) throw cause;
    throw new UsageError("this manager cannot keep images: upgrade the cluster first", { cause });
  });
}

/** @returns the digest of the pushed image @throws ClusterError */
export async function pushImage(context: CommandContext, push: PushRequest): Promise<string> {
  const { image, node } = push;
  const parsed = parseImageReference(image.replace(/^(sha256:)?[\da-f]{64}$/, "id"));
  if (!parsed.ok) throw new UsageError(`${image}: ${parsed.reason}`);
  try {
    return await context.client.repeatAfterLoss(() =>
      node === undefined ? pushOwn(context, push) : pushFrom(node, context, push),
    );
  } catch (error) {
    // The engine reports only a status if the manager has gone or has lost its quorum.
    if (!context.interrupted.aborted) await requireImageStore(context.client);
    throw error;
  }
}

async function pushFrom(node: string, context: CommandContext, push: PushRequest): Promise<string> {
  const { display, image, name } = push;
  const lines = await context.client.jsonLines("POST /skep/v1/nodes/:id/push", {
    id: node,
    query: { image, name },
  });
  return await followPush(lines, display);
}

/**
 * An engine on this machine pushes the image itself. From an engine in a virtual machine or on
 * another host, Skep reads an archive and pushes that.
 */
async function pushOwn(context: CommandContext, push: PushRequest): Promise<string> {
  const { client, clock, interrupted: signal } = context;
  const ask = ["docker", "context", "inspect", "--format", "{{.Endpoints.docker.Host}}"] as const;
  const host = context.env["DOCKER_HOST"] || (await askProgram(context, ask));
  if (host === undefined)
    throw new UsageError(
      "this machine has no Docker: name the node that has the image with --from",
    );
  try {
    if (host.startsWith("unix://")) {
      const engine = new EngineClient(() => host.slice("unix://".length), clock);
      const serve = relayTo((options) => client.open(options));
      return await followPush(pushStored({ engine, serve, signal }, push), push.display);
    }
  } catch (error) {
    if (!(error instanceof LoopbackUnreachableError)) throw error;
  }
  return await followPush(pushArchive(context, push), push.display);
}
