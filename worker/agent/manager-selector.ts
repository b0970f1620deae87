/**
 * Selects the manager to try next, and the delay before it. Managers are tried in random order, so
 * that the agents of a failed manager spread over the remaining ones; the manager whose session has
 * just broken comes last. Backs off only after all of them have failed.
 */
import { backOffMs } from "../../shared/core/back-off.js";
import type { Random } from "../../shared/ports/random.js";

/** The delay after all managers have failed. An agent reconnects within a second of their return. */
const BACK_OFF = { firstMs: 100, limitMs: 900 };
/** Random delay before each attempt, so that a thousand agents do not connect at the same time. */
const JITTER_MS = 100;
/**
 * First timeout for a manager's first message once its host has accepted the connection.
 * Doubled after each timeout at this address.
 */
const FIRST_MESSAGE_TIMEOUT_MS = 3_000;
const FIRST_MESSAGE_TIMEOUT_LIMIT_MS = 12_000;
/**
 * This much is added to a timeout for each node of the cluster, because all may connect at once. An
 * abandoned attempt stays in the manager's queue and costs it a handshake, so agents that give up
 * early keep each other out.
 */
const QUEUE_PER_NODE_MS = 50;
/**
 * Where there are several managers, attempts are spread over this much time per node. Followers
 * refuse a session only after the handshake, and thousands of these at once cause the next
 * election.
 */
const SPREAD_PER_NODE_MS = 5;
/**
 * Upper limit of the timeout factor for a single manager. If it becomes silent while its host
 * accepts connections, it is overloaded, and reconnecting agents add to its load. So each such
 * silence doubles the factor for the next session.
 */
const TIMEOUT_FACTOR_LIMIT = 8;
/**
 * Timeout factor where there are several managers: the others are tried as soon as one is silent,
 * and its session is kept this much longer in case it only stalled.
 */
const TIMEOUT_FACTOR_WITH_SEVERAL_MANAGERS = 3;

export interface ConnectionAttempt {
  /** `host:port` */
  readonly address: string;
  readonly delayMs: number;
  /** Timeout for the manager's first message, from the start of the session. */
  readonly firstMessageTimeoutMs: number;
  /** Factor by which the manager may exceed the usual silence timeout. */
  readonly timeoutFactor: number;
}

export class ManagerSelector {
  readonly #random: Random;
  readonly #candidates: () => readonly string[];
  readonly #managerCount: () => number;
  #round: string[] = [];
  #rounds = 0;
  /** Number of first-message timeouts per address. */
  readonly #timeouts = new Map<string, number>();
  #timeoutFactor = 1;
  #clusterSize = 0;
  #last: string | undefined;
  #hasJustLost = false;

  /**
   * @param candidates known manager addresses, `host:port`; one manager may have several
   * @param managerCount the number of managers
   */
  constructor(random: Random, candidates: () => readonly string[], managerCount: () => number) {
    this.#random = random;
    this.#candidates = candidates;
    this.#managerCount = managerCount;
  }

  /** There is no other manager to fail over to. */
  get isSingleManager(): boolean {
    return this.#managerCount() <= 1;
  }

  /** How long a connection may wait behind those of all other agents. */
  get queueMs(): number {
    return this.#clusterSize * QUEUE_PER_NODE_MS;
  }

  /** The time over which the agents spread their attempts. It is 0 with a single manager. */
  get spreadMs(): number {
    return this.isSingleManager ? 0 : this.#clusterSize * SPREAD_PER_NODE_MS;
  }

  setClusterSize(nodes: number): void {
    this.#clusterSize = nodes;
  }

  /** @returns undefined if no manager address is known. */
  next(): ConnectionAttempt | undefined {
    let delayMs = this.#random.below(JITTER_MS + (this.#hasJustLost ? this.spreadMs : 0));
    this.#hasJustLost = false;
    if (this.#round.length === 0) {
      this.#round = this.#shuffled();
      const backoffMs = backOffMs(BACK_OFF, this.#rounds) + 2 * this.spreadMs;
      if (this.#rounds > 0) delayMs = backoffMs / 2 + this.#random.below(backoffMs / 2);
      this.#rounds++;
    }
    const address = this.#round.shift();
    if (address === undefined) return undefined;
    return {
      address,
      delayMs,
      firstMessageTimeoutMs: this.#firstMessageTimeoutMs(address) + this.queueMs,
      timeoutFactor: this.#currentTimeoutFactor(),
    };
  }

  /** The manager accepted the connection but sent no message in time. */
  timedOut(address: string): void {
    this.#timeouts.set(address, (this.#timeouts.get(address) ?? 0) + 1);
  }

  /**
   * The last manager became silent although its host still accepts connections.
   * @returns the timeout factor for the next session with it.
   */
  extendTimeout(): number {
    this.#timeoutFactor = Math.min(TIMEOUT_FACTOR_LIMIT, 2 * this.#timeoutFactor);
    return this.#currentTimeoutFactor();
  }

  /** A session lasted long enough: the manager is not overloaded any more. */
  resetTimeout(): void {
    this.#timeoutFactor = 1;
  }

  /** The manager at `address` responded: resets the back-off. */
  connected(address: string): void {
    this.#last = address;
    this.#round = [];
    this.#rounds = 0;
    this.#timeouts.clear();
  }

  /** The session with the last manager broke: it is tried last, because it may have failed. */
  disconnected(): void {
    this.#hasJustLost = true;
    this.#round = this.#shuffled();
    const last = this.#last;
    if (last === undefined || !this.#round.includes(last)) return;
    this.#round = [...this.#round.filter((address) => address !== last), last];
    this.#rounds = 1;
  }

  #firstMessageTimeoutMs(address: string): number {
    return Math.min(
      FIRST_MESSAGE_TIMEOUT_LIMIT_MS,
      FIRST_MESSAGE_TIMEOUT_MS * 2 ** (this.#timeouts.get(address) ?? 0),
    );
  }

  #currentTimeoutFactor(): number {
    return this.isSingleManager ? this.#timeoutFactor : TIMEOUT_FACTOR_WITH_SEVERAL_MANAGERS;
  }

  #shuffled(): string[] {
    const addresses = [...new Set(this.#candidates())];
    for (let i = addresses.length - 1; i > 0; i--) {
      const other = this.#random.below(i + 1);
      const a = addresses[i];
      const b = addresses[other];
      if (a !== undefined && b !== undefined) [addresses[i], addresses[other]] = [b, a];
    }
    return addresses;
  }
}
