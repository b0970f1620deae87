/** The renewer's connections to standbys and managers. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import { RENEW_AT_LEADER, RENEW_AT_STANDBY } from "../../../../shared/rpc/leases-rpc.js";
import { RpcClient } from "../../../../shared/rpc/rpc-client.js";
import { fixedIdentity, type TlsIdentity } from "../../../../shared/rpc/tls-identity.js";
import type { AskGrantor, Grantor } from "./lease-renewer.js";

/** A silent connection is given up after this time, because TCP waits ever longer before it sends again. */
const CALL_TIMEOUT_MS = 2 * SECOND_MS;
const IDLE_LIMIT_MS = 30 * SECOND_MS;

interface Connection {
  readonly client: RpcClient;
  readonly certificatePem: string;
  usedMs: number;
}

export class GrantorClients {
  readonly #identity: () => TlsIdentity;
  readonly #clock: Clock;
  readonly #connections = new Map<string, Connection>();

  constructor(identity: () => TlsIdentity, clock: Clock) {
    this.#identity = identity;
    this.#clock = clock;
  }

  readonly ask: AskGrantor = async (grantor, request, signal) => {
    const key = `${grantor.address} ${grantor.standbyId ?? ""}`;
    const connection = this.#connectionTo(key, grantor);
    const method = grantor.standbyId === undefined ? RENEW_AT_LEADER : RENEW_AT_STANDBY;
    try {
      const options = { signal, timeoutMs: CALL_TIMEOUT_MS };
      return await connection.client.call(method, request, options);
    } catch (error) {
      if (this.#connections.get(key) === connection) this.#close(key);
      throw error;
    }
  };

  #connectionTo(key: string, { address, standbyId }: Grantor): Connection {
    const clock = this.#clock;
    const current = this.#identity();
    for (const [known, { certificatePem, usedMs }] of this.#connections) {
      const isIdle = clock.nowMs() - usedMs > IDLE_LIMIT_MS;
      if (isIdle || certificatePem !== current.certificatePem) this.#close(known);
    }
    const identity = fixedIdentity(current);
    const trust =
      standbyId === undefined
        ? ({ kind: "member", identity } as const)
        : ({ kind: "peer", identity, nodeId: standbyId } as const);
    const connection = this.#connections.get(key) ?? {
      client: new RpcClient({ address, trust, clock, keepalive: "heartbeats" }),
      certificatePem: current.certificatePem,
      usedMs: 0,
    };
    connection.usedMs = clock.nowMs();
    this.#connections.set(key, connection);
    return connection;
  }

  #close(key: string): void {
    this.#connections.get(key)?.client.close();
    this.#connections.delete(key);
  }
}
