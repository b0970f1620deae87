/**
 * Reconciles the containers that a user of this host runs on cluster networks (`docker run
 * --network`). Requests their addresses from the managers before they are created, reports whether
 * they run, programs their namespaces as for tasks, and releases the addresses of removed ones.
 * Level-triggered: engine events and network updates only trigger a reconciliation.
 *
 * Never stops, starts or removes a container: they belong to the user. A container that the
 * managers reject is disconnected from the network, because its address may already belong to
 * another.
 */
import { type Failure, retry, type RetryOptions } from "../../shared/async/retry.js";
import { runConcurrently } from "../../shared/async/run-concurrently.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import {
  ClusterError,
  type ErrorCode,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type {
  AttachRequest,
  DetachRequest,
  ObserveRequest,
} from "../../shared/model/attachment.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { NodeNetworks } from "../../shared/model/node-networks.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { AttachResponse } from "../../shared/rpc/attachments-rpc.js";
import type {
  AttachedContainer,
  AttachedContainers,
} from "../engine/docker/attached-containers.js";
import type { EngineAttachment } from "../engine/docker/overlay-networks.js";
import type { TaskDnsConfig } from "../network/network-plane.js";
import { AttachedNamespaces } from "./attached-namespaces.js";
import {
  planAttachments,
  registeredAttachments,
  type Release,
  servingAttachments,
} from "./core/plan-attachments.js";

/** Calls to the managers, retried on another one where necessary. */
export interface AttachmentClient {
  attach(request: AttachRequest): Promise<AttachResponse>;
  observe(request: ObserveRequest): Promise<void>;
  detach(request: DetachRequest): Promise<void>;
}

export interface AttachmentReconcilerOptions {
  readonly nodeId: NodeId;
  readonly containers: AttachedContainers;
  /** The network state of this node; undefined until the managers have sent one. */
  readonly networkState: () => NodeNetworks | undefined;
  readonly managers: AttachmentClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** What a container must be created with to be recognised as an attachment. */
export interface PreparedAttachment {
  readonly labels: Readonly<Record<string, string>>;
  /** All networks of the container, in the managers' order. */
  readonly networks: readonly EngineAttachment[];
}

/**
 * Catches changes without an event, such as `docker network connect` on the engine's own socket.
 */
const RESYNC_PERIOD_MS = 30_000;
/**
 * The delays after a failed reconciliation. A failed call is always retried after the first one.
 */
const RETRY_FIRST_MS = 250;
const RETRY_LIMIT_MS = 5_000;
/** Docker's own timeout for attaching is 20 s, part of which the engine needs. */
const ATTACH_TIMEOUT_MS = 12_000;
/** Merges bursts of events: starting one container emits several. */
const DEBOUNCE_MS = 20;

/** Errors that can succeed on another manager or a moment later. */
const RETRYABLE: readonly ErrorCode[] = [
  "unavailable",
  "no-leader",
  "proposal-dropped",
  "outcome-unknown",
  "try-again",
];

export class AttachmentReconciler {
  readonly #options: AttachmentReconcilerOptions;
  readonly #logger: Logger;
  /** Number of creations in progress per attachment. */
  readonly #creating = new Map<TaskId, number>();
  /** Counts started creations, to detect that an earlier container list is stale. */
  #startedCreations = 0;
  /** The release in progress. */
  #releasing: Promise<void> = Promise.resolve();
  /** The last observation that the managers accepted, per attachment. */
  readonly #reported = new Map<TaskId, string>();
  readonly #namespaces: AttachedNamespaces;
  /** The part of the last network state that concerns attachments. */
  #lastState = "";
  /** The networks for which the engine's unused ones were last pruned. */
  #prunedFor = "";
  #isTriggered = true;
  readonly #wakeup = new Wakeup();

  constructor(options: AttachmentReconcilerOptions) {
    this.#options = options;
    this.#logger = options.logger.child({ part: "attachments" });
    this.#namespaces = new AttachedNamespaces(options.containers.networks.plane, this.#logger);
  }

  /**
   * Triggers a reconciliation if the update concerns attachments; most updates only concern tasks.
   */
  networksChanged(node: NodeNetworks): void {
    const registered = registeredAttachments(node, this.#options.nodeId);
    const attachments = [...registered].map(([id, networks]) => `${id} ${[...networks].join()}`);
    const networkIds = node.networks.map(({ networkId }) => networkId).join();
    const serving = [...servingAttachments(node, this.#options.nodeId)].join();
    const text = `${networkIds} ${attachments.join(";")} ${serving}`;
    if (text === this.#lastState) return;
    this.#lastState = text;
    this.trigger();
  }

  /** Triggers a reconciliation. */
  trigger(): void {
    this.#isTriggered = true;
    this.#wakeup.wake();
  }

  /**
   * Resolves once a container can be created on these networks. The caller must then report
   * the end of the creation, whether or not it succeeded.
   * @throws the managers' error, EngineUnavailableError, TaskRefusedError
   */
  async attach(
    request: AttachRequest,
    names: TaskDnsConfig,
    signal: AbortSignal,
  ): Promise<PreparedAttachment> {
    const { containers } = this.#options;
    const { id } = request;
    this.#creating.set(id, (this.#creating.get(id) ?? 0) + 1);
    this.#startedCreations += 1;
    try {
      // If the same attachment is being released, its new addresses would be released too.
      await this.#releasing;
      const assigned = await this.#retryUntilTimeout(
        () => this.#options.managers.attach(request),
        signal,
      );
      const networks = await this.#prepareAssigned(id, assigned, names, signal);
      const aliases = assigned.networks.map(({ networkId, name }) => {
        const named = request.networks.find(({ target }) => [networkId, name].includes(target));
        return [networkId, named?.aliases ?? []] as const;
      });
      return { labels: containers.labels(id, Object.fromEntries(aliases)), networks };
    } catch (cause) {
      this.creationEnded(id);
      throw cause;
    }
  }

  /** The creation has ended, successfully or not. */
  creationEnded(id: TaskId): void {
    const count = (this.#creating.get(id) ?? 1) - 1;
    if (count > 0) this.#creating.set(id, count);
    else this.#creating.delete(id);
    this.trigger();
  }

  /** The attachment id of an existing container; undefined for a task. */
  attachmentIdOf(
    containerId: string,
    labels: Readonly<Record<string, string>>,
  ): TaskId | undefined {
    return this.#options.containers.idOf(containerId, labels);
  }

  /** Runs until `signal` aborts; all attachments stay in place. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await runConcurrently(signal, [
        (loopSignal) => this.#watchEvents(loopSignal),
        (loopSignal) => this.#reconcileRepeatedly(loopSignal),
      ]);
    } catch (cause) {
      if (!signal.aborted) throw cause;
    } finally {
      await this.#namespaces.close();
    }
  }

  /**
   * Disconnects all containers from the cluster's networks because the host leaves; they keep
   * running. Must not be called while `run` is active.
   */
  async disconnectAll(signal: AbortSignal): Promise<void> {
    const { containers } = this.#options;
    for (const { containerId, name, networks } of await containers.list(signal)) {
      this.#logger.warn({ containerId, name }, "disconnecting container from cluster networks");
      for (const { engineName } of networks)
        await containers.disconnect(containerId, engineName, signal);
    }
  }

  async #watchEvents(signal: AbortSignal): Promise<void> {
    const { clock, containers } = this.#options;
    const watch = async (): Promise<never> => {
      for await (const _change of containers.changes(clock.wallMs(), signal)) this.trigger();
      throw new UnavailableError("the engine ended its event stream");
    };
    const onFailure = (cause: unknown): void => {
      if (!(cause instanceof ClusterError)) throw cause;
    };
    await retry(watch, this.#retryOptions(RETRY_FIRST_MS, onFailure), signal);
  }

  async #reconcileRepeatedly(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const reconcile = (): Promise<void> => {
      this.#isTriggered = false;
      return this.#reconcile(signal);
    };
    const onFailure = (cause: unknown, { count }: Failure): void => {
      // An unavailable manager or engine, or a full disk: retry.
      this.#logger[count === 1 ? "warn" : "debug"](
        { error: cause },
        "cannot reconcile attachments, retrying",
      );
    };
    for (;;) {
      await retry(reconcile, this.#retryOptions(RETRY_LIMIT_MS, onFailure), signal);
      await clock.sleep(DEBOUNCE_MS, signal);
      if (!this.#isTriggered) await this.#wakeup.waitAtMost(clock, RESYNC_PERIOD_MS, signal);
    }
  }

  #retryOptions(limitMs: number, onFailure: RetryOptions["onFailure"]): RetryOptions {
    const { clock, random } = this.#options;
    return { clock, random, firstMs: RETRY_FIRST_MS, limitMs, onFailure };
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { containers, nodeId, networkState } = this.#options;
    const node = networkState();
    if (node === undefined) return;
    const startedCreations = this.#startedCreations;
    const seen = await containers.list(signal);
    const plan = planAttachments(
      seen,
      registeredAttachments(node, nodeId),
      new Set(this.#creating.keys()),
    );
    const present = new Set([
      ...seen.map(({ attachmentId }) => attachmentId),
      ...this.#creating.keys(),
    ]);
    for (const id of this.#namespaces.ids()) if (!present.has(id)) await this.#remove(id);
    for (const container of plan.claim) await this.#register(container, signal);
    // The managers may have changed the container's networks.
    if (plan.claim.length > 0) this.trigger();
    const serving = servingAttachments(node, nodeId);
    for (const container of seen) {
      if (this.#creating.has(container.attachmentId) || plan.claim.includes(container)) continue;
      await this.#reportStatus(container, serving);
      await this.#namespaces.sync(container, node);
    }
    await this.#prune(node, signal);
    for (const release of plan.release) {
      if (this.#startedCreations !== startedCreations) {
        this.trigger();
        return;
      }
      const released = this.#release(release);
      this.#releasing = released.catch(() => undefined);
      await released;
    }
  }

  /** Removes unused engine networks: their subnets could conflict with new ones. */
  async #prune({ networks }: NodeNetworks, signal: AbortSignal): Promise<void> {
    const networkIds = networks.map(({ networkId }) => networkId).join();
    if (networkIds === this.#prunedFor) return;
    await this.#options.containers.networks.prune(signal);
    this.#prunedFor = networkIds;
  }

  /**
   * Waits until this host's network state contains the assigned addresses: it may still hold those
   * of an earlier attachment with the same id.
   */
  async #prepareAssigned(
    id: TaskId,
    { networks: assigned }: AttachResponse,
    names: TaskDnsConfig,
    signal: AbortSignal,
  ): Promise<readonly EngineAttachment[]> {
    const { clock, containers } = this.#options;
    const networkIds = assigned.map(({ networkId }) => networkId);
    for (;;) {
      const task = { taskId: id, networkIds };
      const { attachments: networks } = await containers.networks.prepare(task, names, signal);
      const isAssigned = assigned.every(({ addresses, networkId }) =>
        networks.some(
          (network) =>
            network.networkId === networkId && network.addresses.join() === addresses.join(),
        ),
      );
      if (isAssigned) return networks;
      await clock.sleep(DEBOUNCE_MS, signal);
    }
  }

  async #release({ attachmentId: id, networkIds }: Release): Promise<void> {
    await this.#options.managers.detach({ id, networkIds });
    if (networkIds.length === 0) await this.#remove(id);
  }

  async #remove(id: TaskId): Promise<void> {
    this.#reported.delete(id);
    await this.#namespaces.remove(id);
  }

  /**
   * Registers a container that already has its addresses. If they are rejected, it is disconnected.
   */
  async #register(container: AttachedContainer, signal: AbortSignal): Promise<void> {
    const { containers, managers } = this.#options;
    const { attachmentId: id, containerId, name } = container;
    for (const { addresses, aliases, engineName, networkId } of container.networks) {
      const networks = [{ target: networkId, aliases, wanted: addresses }];
      try {
        await managers.attach({ id, containerName: name, networks });
      } catch (cause) {
        if (!(cause instanceof ClusterError) || RETRYABLE.includes(cause.code)) throw cause;
        const { message: reason } = cause;
        this.#logger.warn(
          { containerId, name, networkId, reason },
          "attachment rejected, disconnected container from network",
        );
        await containers.disconnect(containerId, engineName, signal);
      }
    }
  }

  /**
   * Reports the container again if the network state shows that the managers have a different
   * status, for example after the attachment was released and registered again.
   */
  async #reportStatus(
    { attachmentId: id, containerId, name, pid }: AttachedContainer,
    serving: ReadonlySet<TaskId>,
  ): Promise<void> {
    const state = pid === 0 ? "silent" : "serving";
    const report = `${containerId} ${name} ${state}`;
    const isKnown = serving.has(id) === (state === "serving");
    if (isKnown && this.#reported.get(id) === report) return;
    try {
      await this.#options.managers.observe({ id, containerName: name, containerId, state });
      this.#reported.set(id, report);
    } catch (cause) {
      // The attachment was released or never registered: the next network state shows that.
      if (!(cause instanceof ClusterError) || cause.code !== "not-found") throw cause;
    }
  }

  async #retryUntilTimeout<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const { clock } = this.#options;
    const deadlineMs = clock.nowMs() + ATTACH_TIMEOUT_MS;
    const onFailure = (cause: unknown): void => {
      const isRetryable = cause instanceof ClusterError && RETRYABLE.includes(cause.code);
      if (!isRetryable || clock.nowMs() >= deadlineMs) throw cause;
    };
    return await retry(call, this.#retryOptions(RETRY_FIRST_MS, onFailure), signal);
  }
}
