/** Connects the engine of this node to the images of the cluster, which the managers have. */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";

import { relayAnswer, relayed, relayTo } from "../../shared/images/loopback-registry.js";
import { askManager, openManagerRequest } from "../../shared/images/manager-request.js";
import { refusalOf, sendRegistryError } from "../../shared/images/registry-errors.js";
import type { Random } from "../../shared/ports/random.js";
import type { IdentitySource } from "../../shared/rpc/tls-identity.js";

/**
 * The list of referrers, and its fallback tag. No task needs them, and managers before release 0.4.0 refuse both,
 * but Docker 29 gives up the pull after any refusal other than 404.
 */
const REFERRERS = /\/(?:referrers\/sha256:|manifests\/sha256-)\w+(?:\?|$)/;
const RANGE_NOT_SATISFIABLE = 416;

export interface ClusterImagesOptions {
  readonly identity: IdentitySource;
  /** `host:port` of each manager. */
  readonly managers: () => readonly string[];
  /** The registry of this host's own manager, if that has the image. */
  readonly ownRegistry: (digest: string) => RequestListener | undefined;
  readonly random: Random;
}

export class ClusterImages {
  readonly #options: ClusterImagesOptions;

  constructor(options: ClusterImagesOptions) {
    this.#options = options;
  }

  /** Serves one pull. It begins at a random manager, so that all of them share the work. */
  source(digest: string): RequestListener {
    const { managers, ownRegistry, random } = this.#options;
    const order = [...new Set(managers())];
    order.push(...order.splice(0, random.below(Math.max(1, order.length))));
    return (request, response) => {
      const own = ownRegistry(digest);
      if (own === undefined) void this.#fetch(order, request, response);
      else own(request, response);
    };
  }

  /** Serves one push, which this manager expects. */
  destination(address: string): RequestListener {
    const { identity } = this.#options;
    return relayTo((options) =>
      openManagerRequest({ address, identity: identity.current }, options),
    );
  }

  /** @param order a manager that fails moves to its end, for the further requests of the pull */
  async #fetch(order: string[], request: IncomingMessage, response: ServerResponse): Promise<void> {
    const identity = this.#options.identity.current;
    const reasons: string[] = [];
    for (const address of order.slice()) {
      const demote = (): number => order.push(...order.splice(order.indexOf(address), 1));
      try {
        const answer = await askManager({ address, identity }, relayed(request));
        const { statusCode = 500 } = answer;
        if (statusCode < 300 || statusCode === RANGE_NOT_SATISFIABLE) {
          relayAnswer(answer.on("error", demote), response);
          return;
        }
        reasons.push(`${address}: ${(await refusalOf(answer)) || (answer.statusMessage ?? "")}`);
      } catch (error) {
        reasons.push((error as Error).message);
      }
      demote();
    }
    const message = `no manager gives the image: ${reasons.join("; ")}`;
    const code = REFERRERS.test(request.url ?? "") ? "not-found" : "failed-precondition";
    sendRegistryError(request, response, { code, message });
  }
}
