/**
 * Registers the calls of other hosts with a manager: who may make them, and which go to the leader.
 */
import type { NodeId } from "../shared/model/ids.js";
import { REPORT_LOCKED } from "../shared/rpc/ca-rpc.js";
import type { UnaryMethod } from "../shared/rpc/rpc-method.js";
import type { RpcServer } from "../shared/rpc/rpc-server.js";
import type { Consensus } from "./consensus/consensus.js";
import { JOIN_RAFT, LEAVE_RAFT } from "./consensus/membership/membership-rpc.js";
import type { MembershipService } from "./consensus/membership/membership-service.js";
import type { Dispatcher } from "./dispatcher/dispatcher.js";
import type { NodeAccess } from "./dispatcher/node-access/node-access.js";
import type { CallForwarder } from "./leader/forward/call-forwarder.js";
import { CallerAccess } from "./leader/forward/caller-access.js";
import {
  type HttpAnswer,
  type HttpRequest,
  REQUEST,
  REQUESTS,
} from "./leader/forward/forward-rpc.js";
import type { ManagerPart } from "./manager-feature.js";

export interface ServingParts {
  readonly consensus: Consensus;
  readonly forwarder: CallForwarder;
  /** The services whose calls the leader answers. */
  readonly ofLeader: readonly { serveOn(server: Pick<RpcServer, "unary">): void }[];
  readonly ofFeatures: readonly ManagerPart[];
  readonly dispatcher: Dispatcher;
  /** Agents open its streams when this manager asks for logs or containers. */
  readonly nodeAccess: NodeAccess;
  readonly membership: MembershipService;
  readonly catchUp: () => Promise<void>;
  readonly answerRequest: (request: HttpRequest) => Promise<HttpAnswer>;
}

export function serveCalls(server: RpcServer, parts: ServingParts): void {
  const { dispatcher, forwarder, membership } = parts;
  const { managers, store, transport } = parts.consensus;
  const access = new CallerAccess({ store, catchUp: parts.catchUp });
  // The leader checks the callers of forwarded calls, because its state is the newest.
  const forwarded = access.wrap(forwarder.wrap(server));
  const checked = access.wrap(server);
  forwarder.serveOn(checked);
  transport.serveOn(server);
  server.unary(REPORT_LOCKED, ({ nodeId }) => {
    managers.reportLocked(nodeId as NodeId);
    return Promise.resolve({});
  });
  for (const service of parts.ofLeader) service.serveOn(forwarded);
  for (const part of parts.ofFeatures) part.serveOn?.({ server, checked, forwarded });
  dispatcher.serveOn({
    stream: (method, handler) => {
      server.stream(method, handler);
    },
    unary: (method, handler) => {
      forwarded.unary(method, handler);
    },
  });
  parts.nodeAccess.serveOn(server, checked);
  forwarded.unary(JOIN_RAFT, (request, caller) => membership.join(request, caller));
  forwarded.unary(LEAVE_RAFT, (request, caller) => membership.leave(request, caller));
  const serveChecked = <In, Out>(
    method: UnaryMethod<In, Out>,
    answerOf: (request: In) => Promise<Out>,
  ): void => {
    checked.unary(method, async (request, caller) => {
      const answer = await answerOf(request);
      // The answer may come from newer state than the first check.
      await access.check(method, caller);
      return answer;
    });
  };
  serveChecked(REQUEST, parts.answerRequest);
  serveChecked(REQUESTS, async ({ requests }) => ({
    answers: await Promise.all(requests.map((request) => parts.answerRequest(request))),
  }));
}
