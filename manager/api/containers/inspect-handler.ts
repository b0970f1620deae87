/**
 * Lists and inspections of containers, with the engine's names of cluster networks replaced by the
 * users' names, and with filters that know the cluster's networks and tasks. Inspections of containers
 * and images have only the variables that the client's role may read.
 */
import type { IncomingMessage } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import type { EngineResponse } from "../../../shared/http-proxy.js";
import { clientOf } from "../access/api-client.js";
import type { ApiHost } from "../api-host.js";
import type { PassThrough } from "../engine/pass-through.js";
import { translateList } from "./container-list.js";
import type { Fields } from "./core/container-request.js";
import {
  containerFor,
  imageForViewer,
  mayHaveSecrets,
  withoutSecrets,
} from "./core/hide-environment.js";
import { mayNeedRewriting, showContainer } from "./core/show-container.js";
import type { EngineNetworks } from "./engine-networks.js";

const LIST = /^\/containers\/json(?=\?|$)/;
const CONTAINER = /^\/containers\/[^/?]+\/json(?=\?|$)/;
const IMAGE = /^\/images\/[^?]+\/json(?=\?|$)/;
/** Lists with a filter that the engine cannot answer for the cluster. */
const FILTERED_LIST = /^\/containers\/json\?.*(?:network|is-task)/;

export function isListOrInspect(path: string): boolean {
  return [LIST, CONTAINER, IMAGE].some((route) => route.test(path));
}

export class InspectHandler {
  readonly #host: ApiHost;
  readonly #engineNetworks: EngineNetworks;
  readonly #passThrough: PassThrough;

  constructor(host: ApiHost, engineNetworks: EngineNetworks, passThrough: PassThrough) {
    this.#host = host;
    this.#engineNetworks = engineNetworks;
    this.#passThrough = passThrough;
  }

  async handle(request: IncomingMessage, target: VersionedPath): Promise<EngineResponse> {
    if (FILTERED_LIST.test(target.path)) return await this.#filteredList(request, target);
    const answer = await this.#readForRole(request, target);
    if (answer.status !== 200 || IMAGE.test(target.path) || !mayNeedRewriting(answer.body))
      return answer;
    const names = await this.#engineNetworks.clusterNetworks();
    const shown = JSON.parse(answer.body.toString("utf8")) as Fields | readonly Fields[];
    return withBody(
      answer,
      Array.isArray(shown)
        ? (shown as readonly Fields[]).map((container) => showContainer(container, names))
        : showContainer(shown as Fields, names),
    );
  }

  async #readForRole(request: IncomingMessage, target: VersionedPath): Promise<EngineResponse> {
    const answer = await this.#passThrough.send(request, target, "");
    const { role } = clientOf(request);
    if (answer.status !== 200 || LIST.test(target.path)) return answer;
    if (role === "admin" && !mayHaveSecrets(answer.body)) return answer;
    const inspected = withoutSecrets(JSON.parse(answer.body.toString("utf8")) as Fields);
    if (role === "admin") return withBody(answer, inspected);
    if (CONTAINER.test(target.path))
      return withBody(answer, containerFor(role, inspected, this.#host.manager().store.committed));
    return withBody(answer, role === "viewer" ? imageForViewer(inspected) : inspected);
  }

  async #filteredList(request: IncomingMessage, target: VersionedPath): Promise<EngineResponse> {
    const names = await this.#engineNetworks.clusterNetworks();
    const { path, select } = translateList(target.path, names);
    const answer = await this.#passThrough.send(request, { ...target, path }, "");
    if (answer.status !== 200) return answer;
    const containers = JSON.parse(answer.body.toString("utf8")) as readonly Fields[];
    return withBody(
      answer,
      select(containers).map((container) => showContainer(container, names)),
    );
  }
}

function withBody(answer: EngineResponse, body: unknown): EngineResponse {
  return { ...answer, body: Buffer.from(`${JSON.stringify(body)}\n`) };
}
