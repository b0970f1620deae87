/**
 * Ports published on all nodes through the routing mesh. A port specified by a service belongs to
 * that service alone; otherwise one is chosen round-robin, so that released ports are reused late.
 */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { portKey } from "../../../shared/model/port-key.js";
import { Cooldowns } from "./cooldowns.js";

/** Docker's range, below the range that Linux uses for outgoing connections. */
export const DYNAMIC_PORT_MIN = 30_000;
export const DYNAMIC_PORT_MAX = 32_767;

export class PortPool {
  /** The owners, by keys such as `80/tcp`. */
  readonly #owners = new Map<string, ServiceId>();
  readonly #cooldowns = new Cooldowns<string>();
  #next = DYNAMIC_PORT_MIN;

  markAllocated(owner: ServiceId, ports: readonly EndpointPortConfig[]): void {
    for (const port of ports) {
      if (!isMeshPort(port)) continue;
      const key = portKey(port.PublishedPort, port.Protocol);
      this.#cooldowns.cancel(key);
      this.#owners.set(key, owner);
    }
  }

  release(owner: ServiceId, ports: readonly EndpointPortConfig[], nowMs: number): void {
    for (const port of ports) {
      const key = portKey(port.PublishedPort, port.Protocol);
      if (this.#owners.get(key) !== owner) continue;
      this.#owners.delete(key);
      this.#cooldowns.start(key, nowMs);
    }
  }

  /**
   * Starts the cooldown of a port that was released at `releasedMs`, unless it is in use again.
   * @param key `80/tcp`
   */
  startCooldownIfFree(key: string, releasedMs: number): void {
    if (!this.#owners.has(key)) this.#cooldowns.start(key, releasedMs);
  }

  /**
   * Starts the cooldown of all ports that were in use or in cooldown in `former` and are not in use
   * here.
   */
  startCooldownOfAll(former: PortPool, nowMs: number): void {
    for (const key of [...former.#cooldowns.keys(), ...former.#owners.keys()])
      if (!this.#owners.has(key)) this.#cooldowns.start(key, nowMs);
  }

  /**
   * Chooses a free port number.
   * @param specified ports that users specify explicitly, allocated or not
   * @returns undefined if all are in use
   */
  choose(
    port: EndpointPortConfig,
    specified: ReadonlySet<string>,
    nowMs: number,
  ): number | undefined {
    for (let tried = DYNAMIC_PORT_MIN; tried <= DYNAMIC_PORT_MAX; tried++) {
      if (this.#next > DYNAMIC_PORT_MAX) this.#next = DYNAMIC_PORT_MIN;
      const chosen = this.#next++;
      const key = portKey(chosen, port.Protocol);
      if (this.#owners.has(key) || specified.has(key) || this.#cooldowns.has(key, nowMs)) continue;
      return chosen;
    }
    return undefined;
  }
}

export function isMeshPort(port: EndpointPortConfig): boolean {
  return port.PublishMode !== "host";
}
