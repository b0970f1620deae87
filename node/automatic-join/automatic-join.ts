/**
 * Brings this host into its cluster without a user (`skepd --join-from`): joins as soon as the source
 * has a join document, and creates the cluster if the source chooses this host for it. Retries for
 * ever, since the first host of a cluster may start last.
 */
import type { SwarmLifecycle } from "../../manager/api/api-host.js";
import { retry } from "../../shared/async/retry.js";
import { ClusterError, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { NodeRole } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";
import { founderId, removeFounderId } from "./founder-id.js";
import { JoinPublisher } from "./join-publisher.js";
import { parseJoinDocument } from "./sources/join-document.js";
import type { JoinSource } from "./sources/join-source.js";

export interface AutomaticJoin {
  readonly source: JoinSource;
  readonly role: NodeRole;
}

interface JoinAutomationOptions extends Omit<AutomaticJoinOptions, "swarm"> {
  readonly lifecycle: NodeLifecycle;
  readonly onFatal: (error: unknown) => void;
}

/**
 * `skepd --join-from`, while the daemon runs: brings this host into its cluster, and on managers
 * publishes how others can join.
 */
export class JoinAutomation {
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: JoinAutomationOptions) {
    const { signal } = this.#stopping;
    this.#running = run(options, signal).catch((error: unknown) => {
      if (!signal.aborted) options.onFatal(error);
    });
  }

  /** Resolves once all work has ended. */
  async close(): Promise<void> {
    this.#stopping.abort(new Error("skepd is shutting down"));
    await this.#running;
  }
}

async function run(options: JoinAutomationOptions, signal: AbortSignal): Promise<void> {
  const { lifecycle, role } = options;
  await joinAutomatically({ ...options, swarm: lifecycle }, signal);
  // A worker may be unable to write to the source, even if it was promoted.
  if (role === "worker") return;
  const publisher = new JoinPublisher({
    ...options,
    manager: () => lifecycle.node?.manager,
    nodeId: () => lifecycle.node?.identity.node.nodeId,
  });
  await publisher.run(signal);
}

export interface AutomaticJoinOptions {
  readonly source: JoinSource;
  readonly role: NodeRole;
  readonly swarm: Pick<SwarmLifecycle, "init" | "join" | "status">;
  readonly dataDir: string;
  readonly hostname: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Short enough that a new host is ready soon after the others, and cheap for any source. */
const RETRY = { firstMs: 500, limitMs: 10_000 };
/** The same reason is logged again after this time. */
const REMINDER_MS = 10 * 60_000;

/**
 * Resolves once this host is in a cluster, also if a user was faster, and at once if the cluster has
 * removed it: a user decides then.
 * @throws the signal's reason once it is aborted
 */
async function joinAutomatically(
  options: AutomaticJoinOptions,
  signal: AbortSignal,
): Promise<void> {
  const { clock, logger, source } = options;
  let logged = { reason: "", atMs: 0 };
  const onFailure = (error: unknown): void => {
    if (!(error instanceof ClusterError)) throw error;
    const reason = error.message;
    const atMs = clock.nowMs();
    if (reason === logged.reason && atMs - logged.atMs < REMINDER_MS) return;
    logged = { reason, atMs };
    logger.warn({ source: source.name, reason }, "not in a cluster yet; retrying");
  };
  await retry(() => enterCluster(options, signal), { ...options, ...RETRY, onFailure }, signal);
}

/** @throws ClusterError with the reason why this host is still outside. */
async function enterCluster(options: AutomaticJoinOptions, signal: AbortSignal): Promise<void> {
  const { dataDir, logger, role, source, swarm } = options;
  const { error, nodeId, state } = swarm.status();
  if (state === "pending") throw new UnavailableError("a user creates or joins a cluster");
  if (state !== "inactive") {
    if (error !== "") logger.warn({ nodeId, reason: error }, "not joining automatically");
    return;
  }
  const document = await source.read(role, signal);
  if (document === undefined) {
    await createCluster(options, signal);
    return;
  }
  const { managers, token } = parseJoinDocument(document, source.name, role);
  await swarm.join({ RemoteAddrs: [...managers], JoinToken: token });
  await removeFounderId(dataDir);
  logger.info({ source: source.name, role }, "joined the cluster automatically");
}

/** @throws UnavailableError another host creates it, or none may. */
async function createCluster(options: AutomaticJoinOptions, signal: AbortSignal): Promise<void> {
  const { dataDir, logger, role, source, swarm } = options;
  if (role === "worker" || !(await source.isWritable()))
    throw new UnavailableError(`${source.name} has no join document for a ${role} yet`);
  const id = await founderId(dataDir, options);
  const chosen = await source.claim(id, signal);
  if (chosen === undefined)
    throw new UnavailableError(
      `${source.name} has neither a join document for a manager nor a permission to create a cluster`,
    );
  if (chosen !== id)
    throw new UnavailableError(
      `${source.name} has chosen ${chosen} to create the cluster, which has not published it yet`,
    );
  await swarm.init({});
  logger.info({ source: source.name }, "created the cluster");
}
