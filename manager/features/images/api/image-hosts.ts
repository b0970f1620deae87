/** Asks the engines of the nodes whether they have an image. */
import { setMaxListeners } from "node:events";
import { request } from "node:http";

import { Limiter } from "../../../../shared/async/limiter.js";
import { abortable } from "../../../../shared/async/signals.js";
import { type ImageHosts, NODE_IMAGES_PATH } from "../../../../shared/docker-api/stored-images.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { ApiManager } from "../../../api/api-host.js";

const NODES_AT_ONCE = 32;
const TIMEOUT_MS = 5_000;

/** A node that does not answer in time is in neither list. */
export async function findImageHosts(
  { tunnels }: Pick<ApiManager, "tunnels">,
  nodes: readonly Node[],
  image: string,
): Promise<ImageHosts> {
  const path = `${NODE_IMAGES_PATH}inspect?image=${encodeURIComponent(image)}`;
  const limiter = new Limiter(NODES_AT_ONCE);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  setMaxListeners(0, signal); // one for each node
  const statusOn = async (nodeId: NodeId): Promise<number | undefined> => {
    const socket = await tunnels.open(nodeId, "messages");
    return await new Promise<number | undefined>((resolve, reject) => {
      const sent = request({ path, signal, createConnection: () => socket });
      sent
        .on("response", ({ statusCode }) => resolve(statusCode))
        .on("error", reject)
        .end();
    }).finally(() => socket.destroy());
  };
  const ready = nodes.filter(({ status }) => status.state === "ready");
  const asking = ready.map(({ id }) => limiter.run(() => abortable(statusOn(id), signal), signal));
  const answers = await Promise.allSettled(asking);
  const namesWith = (status: number): string[] =>
    ready
      .filter((_, at) => answers[at]?.status === "fulfilled" && answers[at].value === status)
      .map(nodeHostname)
      .sort();
  return { Having: namesWith(200), Lacking: namesWith(404) };
}
