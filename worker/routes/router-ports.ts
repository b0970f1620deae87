/**
 * The ports 80 and 443 of the host: which program has them, and how a Caddy can close them without losing a
 * request. Every wait ends with a condition that the kernel reports, or else at a limit.
 */
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import { HEALTH_CHECK_ADDRESS } from "../../shared/model/isolation.js";
import { HTTP_PORT, HTTPS_PORT } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Kernel } from "../network/kernel/kernel.js";
import {
  type ClientConnection,
  IDLE_MS,
  isActive,
  isOpening,
  parseConnections,
} from "./core/client-connections.js";

const TABLE = "inet skep_router";
const PORTS = `( sport = :${HTTP_PORT} or sport = :${HTTPS_PORT} )`;
const LISTENERS_PER_CADDY = 2;

/** Only an overloaded Caddy or a very slow client makes a wait last this long. */
const WAIT_LIMIT_MS = 4_000;
/** The ports open again after this time, even if `skepd` is killed meanwhile. It covers two waits and a reload. */
const HOLD_LIMIT_S = 10;

/**
 * These rules hold back new connections. The checks of keepalived pass, because all hosts reload at
 * once, and would all give up a floating address.
 */
const HOLD = `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
  set held { type inet_service; timeout ${HOLD_LIMIT_S}s; elements = { ${HTTP_PORT}, ${HTTPS_PORT} }; }
  chain input {
    type filter hook input priority -10; policy accept;
    ip daddr ${HEALTH_CHECK_ADDRESS} accept;
    tcp flags & (syn | ack) == syn tcp dport @held drop;
  }
}
`;

/**
 * The ports stay open at least this long between two holds, so that a client's repeated packet gets
 * through however often routes change.
 */
const OPEN_MS = 1_200;
const POLL_MS = 50;
const NEVER = new AbortController().signal;

const LISTENER = /:(?<port>\d+) +\S+(?: +users:\(\("(?<name>[^"]*)",pid=(?<pid>\d+))?/;

export class RouterPorts {
  readonly #kernel: Pick<Kernel, "run">;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #openUntilMs = 0;

  constructor(kernel: Pick<Kernel, "run">, clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#kernel = kernel;
    this.#logger = logger;
  }

  /**
   * Refuses to start the router if a program listens on its ports. Binding does not show that: if
   * the program is another Caddy, both would share the connections.
   * @throws TaskRefusedError
   */
  async checkFree(): Promise<void> {
    const { stdout } = await this.#kernel.run(["ss", "-Hlntp", PORTS]);
    const { name, pid, port } = LISTENER.exec(stdout)?.groups ?? {};
    if (port === undefined) return;
    const program = name === undefined ? "another program" : `${name} (pid ${pid ?? ""})`;
    const hint = name?.startsWith("docker") === true ? ", for a container: see docker ps" : "";
    throw new TaskRefusedError(`port ${port} is in use by ${program}${hint}`);
  }

  /**
   * Resolves when the connections that are active now have been closed. Those of HTTP/2 and WebSockets stay
   * open, and look the same to the kernel. So the wait also ends once an active client would have sent its next
   * request, and Caddy has read it.
   */
  async untilReconnected(): Promise<void> {
    const active = new Set((await this.#connections()).filter(isActive).map(({ id }) => id));
    if (active.size === 0) return;
    const dueMs = this.#clock.nowMs() + IDLE_MS;
    await this.#waitUntil(async () => {
      const isDue = this.#clock.nowMs() >= dueMs;
      const open = (await this.#connections()).filter(({ id }) => active.has(id));
      return isDue ? open.every(({ unreadBytes }) => unreadBytes === 0) : open.length === 0;
    });
  }

  /**
   * Runs `act` once no connection is being opened, and drops the first packet of new connections until it
   * ends. Clients repeat that packet after a second.
   */
  async holding<T>(act: () => Promise<T>): Promise<T> {
    await this.#clock.sleep(Math.max(0, this.#openUntilMs - this.#clock.nowMs()), NEVER);
    const startMs = this.#clock.nowMs();
    const { status, stderr } = await this.#kernel.run(["nft", "-f", "-"], { input: HOLD });
    if (status !== 0) this.#logger.warn({ reason: stderr }, "cannot hold back new connections");
    try {
      const areOpen = async (): Promise<boolean> => !(await this.#connections()).some(isOpening);
      if (!(await this.#waitUntil(areOpen)))
        this.#logger.warn({}, "the router closes connections that may have sent no request yet");
      return await act();
    } finally {
      await this.#kernel.run(["nft", `delete table ${TABLE}`]);
      // Clients double the pause after each dropped packet.
      const heldMs = this.#clock.nowMs() - startMs;
      this.#openUntilMs = this.#clock.nowMs() + Math.max(OPEN_MS, 2 * heldMs);
    }
  }

  /**
   * Resolves when `reload` has ended and Caddy has closed the listeners that it has replaced, which may be
   * later. A listener that closes resets the connections in its queue.
   */
  async replacingListeners<T>(reload: () => Promise<T>): Promise<T> {
    // A Caddy that was restarted has none yet.
    const count = Math.max(await this.#countListeners(), LISTENERS_PER_CADDY);
    try {
      return await reload();
    } finally {
      await this.#untilListenersAtMost(count);
    }
  }

  /** Resolves when only one Caddy listens. */
  async untilHandedOver(): Promise<void> {
    await this.#untilListenersAtMost(LISTENERS_PER_CADDY);
  }

  async #untilListenersAtMost(count: number): Promise<void> {
    await this.#waitUntil(async () => (await this.#countListeners()) <= count);
  }

  async #countListeners(): Promise<number> {
    const { stdout } = await this.#kernel.run(["ss", "-Hlnt", PORTS]);
    return stdout.match(/^LISTEN/gm)?.length ?? 0;
  }

  async #connections(): Promise<ClientConnection[]> {
    const states = ["state", "established", "state", "syn-recv"];
    const filter = `${PORTS} and not src ${HEALTH_CHECK_ADDRESS}`;
    const { stdout } = await this.#kernel.run(["ss", "-Hntio", ...states, filter]);
    return parseConnections(stdout);
  }

  /** @returns false if the limit has ended the wait */
  async #waitUntil(condition: () => Promise<boolean>): Promise<boolean> {
    const endMs = this.#clock.nowMs() + WAIT_LIMIT_MS;
    while (!(await condition())) {
      if (this.#clock.nowMs() >= endMs) return false;
      await this.#clock.sleep(POLL_MS, NEVER);
    }
    return true;
  }
}
