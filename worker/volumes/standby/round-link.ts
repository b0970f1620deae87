/** The port through which a primary reaches a receiver. `rpc-link.ts` has the real one. */
import type { Duplex } from "node:stream";

import type { Replication } from "../../../shared/model/standby/replication.js";
import type {
  BeginRequest,
  BeginResponse,
  CommitRequest,
  CommitResponse,
  OfferRequest,
  OfferResponse,
  PollRequest,
  PollResponse,
} from "../../../shared/model/standby/round-messages.js";

/** Each call throws the receiver's error, or an `unavailable` one. It has no time limit but its signal. */
export interface RoundLink {
  begin(request: BeginRequest, signal: AbortSignal): Promise<BeginResponse>;
  offer(request: OfferRequest, signal: AbortSignal): Promise<OfferResponse>;
  /** Opens the connection for the content of an offered snapshot. */
  connect(transferId: string, signal: AbortSignal): Promise<Duplex>;
  poll(request: PollRequest, signal: AbortSignal): Promise<PollResponse>;
  commit(request: CommitRequest, signal: AbortSignal): Promise<CommitResponse>;
  close(): void;
}

/** The link reaches only the node with this id. */
export type Dial = (receiver: Pick<Replication, "address" | "receiverId">) => RoundLink;
