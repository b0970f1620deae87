/** What a feature runs on a manager: its loops, and the objects that last as long as the manager. */
import type { RpcServer } from "../shared/rpc/rpc-server.js";
import type { ConsensusOptions } from "./consensus/consensus.js";
import type { AgentStreamsOptions } from "./dispatcher/node-access/agent-streams.js";
import type { Tunnels } from "./dispatcher/node-access/tunnels/tunnels.js";
import type { Publisher, PublisherOptions } from "./dispatcher/publisher.js";
import type { LeaderLoop } from "./leader/loops/loop.js";
import type { LeaderContext } from "./leader-context.js";

export interface ManagerFeature {
  /** Loads the feature's part with `import()`: every host loads the declarations, but only a manager needs this code. */
  readonly loadPart?: () => Promise<CreatePart>;
}

export type CreatePart = (context: PartContext) => ManagerPart;

/** A manager creates one part for each feature, whether it leads or not. The methods are in the order of their calls. */
export interface ManagerPart {
  /** Reads what the part has on disk. */
  load?(): Promise<void>;
  /** Registers the calls of other hosts. */
  serveOn?(servers: PartServers): void;
  /** Starts the work that every manager does. */
  start?(): void;
  /** Fills the caches that the loops would otherwise fill at once when a term starts. */
  prepareTerm?(signal: AbortSignal): Promise<void>;
  /** Creates the leader's loops for one term. */
  loops?(): readonly LeaderLoop[];
  /** Creates what takes part in the agents' sessions during one term. */
  publisher?(options: PublisherOptions): Publisher;
  /** Ends what `start` has started. The manager calls it before it gives up the lead. */
  close?(): Promise<void>;
}

export interface PartContext extends LeaderContext, HostSettings {
  /** Whether this manager leads now. */
  readonly leads: () => boolean;
  /** Resolves once this manager has every committed write. @throws NoLeaderError */
  readonly catchUp: () => Promise<void>;
  /** The way to the leader, and through its dispatcher to the agents. */
  readonly toAgents: AgentStreamsOptions;
  readonly tunnels: Pick<Tunnels, "bulk" | "open">;
}

/** What the daemon has configured for its manager. */
export interface HostSettings extends Pick<ConsensusOptions, "dataDir" | "identity"> {
  /** The images that this host has kept from its last time as a manager of the cluster. */
  readonly keptImagesDir: string;
  /** The value of `--image-store-limit`. */
  readonly imageLimitBytes?: number | undefined;
}

export interface PartServers {
  /** This manager answers. */
  readonly server: RpcServer;
  /** This manager answers, unless the caller has lost the role that the method needs. */
  readonly checked: Pick<RpcServer, "unary">;
  /** The leader checks the caller and answers. */
  readonly forwarded: Pick<RpcServer, "unary">;
}
