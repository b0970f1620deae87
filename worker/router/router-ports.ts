/** The ports 80 and 443 of the host: which program has them, and holding back new connections. */
import { TaskRefusedError } from "../../shared/errors/engine-errors.js";
import { HTTP_PORT, HTTPS_PORT } from "../../shared/model/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Kernel } from "../network/kernel/kernel.js";

const TABLE = "inet skep_router";

/** The elements expire, so the ports open again even if `skepd` is killed meanwhile. */
const HOLD = `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
  set held { type inet_service; timeout 2s; elements = { ${HTTP_PORT}, ${HTTPS_PORT} }; }
  chain input {
    type filter hook input priority -10; policy accept;
    tcp flags & (syn | ack) == syn tcp dport @held drop;
  }
}
`;

/** Between two holds, so that a client's repeated packet gets through however often routes change. */
const OPEN_MS = 1_200;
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
   * Another Caddy would not even make the router fail: both would share the connections.
   * @throws TaskRefusedError
   */
  async checkFree(): Promise<void> {
    const filter = `sport = :${HTTP_PORT} or sport = :${HTTPS_PORT}`;
    const { stdout } = await this.#kernel.run(["ss", "-Hlntp", filter]);
    const { name, pid, port } = LISTENER.exec(stdout)?.groups ?? {};
    if (port === undefined) return;
    const program = name === undefined ? "another program" : `${name} (pid ${pid ?? ""})`;
    const hint = name?.startsWith("docker") === true ? ", for a container: see docker ps" : "";
    throw new TaskRefusedError(`port ${port} is in use by ${program}${hint}`);
  }

  /** Drops the first packet of new connections during `act`. Clients repeat it after a second. */
  async holding<T>(act: () => Promise<T>): Promise<T> {
    await this.#clock.sleep(Math.max(0, this.#openUntilMs - this.#clock.nowMs()), NEVER);
    const { status, stderr } = await this.#kernel.run(["nft", "-f", "-"], { input: HOLD });
    if (status !== 0) this.#logger.warn({ reason: stderr }, "cannot hold back new connections");
    try {
      return await act();
    } finally {
      await this.#kernel.run(["nft", `delete table ${TABLE}`]);
      this.#openUntilMs = this.#clock.nowMs() + OPEN_MS;
    }
  }
}
