/** Reads the cluster's API through any manager that answers. */
import { setTimeout as sleep } from "node:timers/promises";

import type { RequestArguments } from "../../../cli/daemon/client.js";
import { callSocket } from "../../../deploy/demo/recovery/call-socket.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import type { JsonRoute, ResponseOf } from "../../../shared/api-routes.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { STUCK_MS } from "../limits.js";
import { HOSTS } from "./hosts.js";

export class Managers {
  readonly #lab: Laboratory;
  #turn = 0;

  constructor(lab: Laboratory) {
    this.#lab = lab;
  }

  /** @throws the last error, if no manager answers for a long time */
  async read<R extends JsonRoute & `GET ${string}`>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    const untilMs = Date.now() + STUCK_MS;
    for (;;) {
      const turn = this.#turn;
      try {
        return await callSocket(this.#socketOf(turn), route, ...options);
      } catch (error) {
        if (Date.now() > untilMs) throw error;
        this.#turn = turn + 1;
        await sleep(SECOND_MS / 2);
      }
    }
  }

  #socketOf(turn: number): string {
    return this.#lab.host(HOSTS[turn % HOSTS.length]!).skepSocket;
  }
}
