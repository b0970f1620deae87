/** The routes with which the directories of a Compose file become volumes. */
import type { Readable } from "node:stream";

import { Limiter } from "../../../../shared/async/limiter.js";
import { within } from "../../../../shared/async/time-limit.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { type HostPath, HostPathsRequest } from "../../../../shared/docker-api/host-paths.js";
import { ClusterError } from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import { seededLabels } from "../../../../shared/model/volumes/directory-volumes.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../../shared/tar/volume-archive.js";
import { readCommitted } from "../../../api/api-context.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { disconnection, pathId, queryText, readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { VOLUME_ACCESS, type VolumesOfNodes } from "../memory.js";
import { reachableNode, unreportedCopy } from "../operations/core/user-requests/volume-checks.js";
import { checkHostPaths, checkNewVolume, hostsToAsk, isKnownPath } from "./core/host-paths.js";
import { namingNode } from "./name-node.js";
import { untilReported } from "./until-reported.js";

const ANSWER_LIMIT_MS = 15 * SECOND_MS;
const CONCURRENT_QUESTIONS = 32;

interface PathSearch {
  readonly volumes: VolumesOfNodes;
  readonly limiter: Limiter;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export const hostPathRoutes: readonly Route[] = [
  route("POST /skep/v1/host-paths", {
    summary: "Find the hosts that have these paths",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    body: HostPathsRequest,
    handle: async (request, context, reply) => {
      const { Paths = [] } = readJson(request);
      checkHostPaths(Paths);
      const { known, nodes, volumes } = await readCommitted(context, (view, { memory }) => ({
        known: Paths.filter((path) => isKnownPath(view, path)),
        nodes: hostsToAsk(view),
        volumes: memory.get(VOLUME_ACCESS),
      }));
      const limiter = new Limiter(CONCURRENT_QUESTIONS);
      const search = { volumes, limiter, clock: context.clock, signal: disconnection(reply) };
      return await Promise.all(
        Paths.map(async (Path) =>
          known.includes(Path)
            ? { Path, IsKnown: true, Hosts: [], Unanswered: [], IsOnAllHosts: false }
            : await findPath(search, nodes, Path),
        ),
      );
    },
  }),

  // A task of an operator could write the same content.
  route("POST /skep/v1/stacks/:id/volumes/:volume", {
    summary: "Create a new volume of a stack from a tar archive: `?node=N&directory=./data`",
    isInternal: true,
    role: "operator",
    audit: "request",
    upload: VOLUME_ARCHIVE_TYPE,
    handle: async (request, context, reply) => {
      if (request.headers["content-type"] !== VOLUME_ARCHIVE_TYPE)
        throw new MalformedRequestError(`the content must be sent as ${VOLUME_ARCHIVE_TYPE}`);
      const stack = pathId(request);
      const { volume: name } = request.params;
      const { node, volumes } = await readCommitted(context, (view, { memory }) => {
        checkNewVolume(view, stack, name);
        const chosen = findNode(view, queryText(request, "node") ?? "");
        return {
          node: reachableNode(view, unreportedCopy(chosen, name)),
          volumes: memory.get(VOLUME_ACCESS),
        };
      });
      const labels = seededLabels(stack, queryText(request, "directory") ?? "");
      const volume = { kind: "write", name, slot: "", restoredAt: "", labels } as const;
      const content = request.body as Readable;
      await namingNode(node, volumes.write(node.id, volume, content, disconnection(reply)));
      await untilReported(context, node.id, (details) => Object.hasOwn(details, name));
      return { NodeID: node.id, Hostname: nodeHostname(node), Warnings: [] };
    },
  }),
];

async function findPath(
  search: PathSearch,
  nodes: readonly Node[],
  Path: string,
): Promise<HostPath> {
  const answers = await Promise.all(nodes.map((node) => hasPath(search, node, Path)));
  const hostsWith = (answer: boolean | undefined): string[] =>
    nodes.filter((_, index) => answers[index] === answer).map((node) => nodeHostname(node));
  return {
    Path,
    IsKnown: false,
    Hosts: hostsWith(true).sort(),
    Unanswered: hostsWith(undefined).sort(),
    IsOnAllHosts: answers.every((answer) => answer === true),
  };
}

/** @returns undefined if the node is down, does not answer, or has a release that does not know the question */
async function hasPath(search: PathSearch, node: Node, path: string): Promise<boolean | undefined> {
  if (node.status.state !== "ready") return undefined;
  const ask = (): Promise<void> =>
    within(search, ANSWER_LIMIT_MS, "the answer", ({ signal }) =>
      search.volumes.carryOut(node.id, { kind: "find-path", path }, { signal }),
    );
  try {
    await search.limiter.run(ask, search.signal);
    return true;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return error.code === "not-found" ? false : undefined;
  }
}
