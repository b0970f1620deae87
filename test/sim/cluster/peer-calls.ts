/** Calls and streams of bytes between processes. Each direction is cut by itself, so a request may arrive without its answer. */
import { Duplex } from "node:stream";

import { abortable } from "../../../shared/async/signals.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { ProcessClock } from "./process-clock.js";
import type { SimCluster } from "./sim-cluster.js";

export interface Peer {
  readonly host: string;
  readonly process: ProcessClock;
}

interface PeerCall<T> {
  readonly from: Peer;
  readonly to: string;
  /** The process that listens when the request arrives. Without one, the host refuses the call. */
  readonly listener: () => ProcessClock | undefined;
  readonly answer: (there: Peer) => Promise<T> | T;
  readonly signal: AbortSignal;
}

type Wires = Pick<SimCluster, "clock" | "network">;

/** Linux' minimum retransmission timeout, which doubles with each attempt. */
const RESEND_FIRST_MS = 200;

export function callPeer<T>(wires: Wires, call: PeerCall<T>): Promise<T> {
  const { answer, from, listener, signal, to } = call;
  const isWanted = (): boolean => !signal.aborted && from.process.state !== "dead";
  const answered = new Promise<T>((resolve, reject) => {
    const reply = (settle: () => void): void =>
      carry(wires, [to, from.host], isWanted, () => from.process.enter(settle));
    const fail = (error: Error): void => reply(() => reject(error));
    carry(wires, [from.host, to], isWanted, () => {
      const process = listener();
      if (process === undefined) {
        fail(new UnavailableError(`connection to ${to} refused`));
        return;
      }
      const forget = process.onDeath(() => fail(new UnavailableError("connection closed")));
      const serve = async (): Promise<T> => await answer({ host: to, process });
      process.enter(() => {
        serve()
          .finally(forget)
          .then((result) => reply(() => resolve(result)), fail);
      });
    });
  });
  return abortable(answered, signal);
}

/** @returns the ends of `near` and `far` */
export function connectPeers(wires: Wires, near: Peer, far: Peer): readonly [Duplex, Duplex] {
  const end = (own: Peer, peer: Peer, other: () => Duplex): Duplex => {
    const send = (arrive: () => void): void =>
      carry(
        wires,
        [own.host, peer.host],
        () => !other().destroyed,
        () => peer.process.enter(arrive),
      );
    const close = (): void => send(() => other().destroy());
    const forget = own.process.onDeath(close);
    return new Duplex({
      read: () => undefined,
      write: (bytes: Buffer, _encoding, done) =>
        send(() => {
          other().push(bytes);
          own.process.enter(done);
        }),
      final: (done) =>
        send(() => {
          other().push(null);
          own.process.enter(done);
        }),
      destroy: (_error, done) => {
        forget();
        close();
        done(null);
      },
    });
  };
  const nearEnd: Duplex = end(near, far, () => farEnd);
  const farEnd: Duplex = end(far, near, () => nearEnd);
  return [nearEnd, farEnd];
}

function carry(
  { clock, network }: Wires,
  [from, to]: readonly [from: string, to: string],
  isWanted: () => boolean,
  arrive: () => void,
): void {
  const link = network.link(from, to);
  const attempt = (resendMs: number): void => {
    if (!isWanted()) return;
    if (link.state === "open") clock.after(link.delayMs(), arrive);
    else clock.after(resendMs, () => attempt(2 * resendMs));
  };
  attempt(RESEND_FIRST_MS);
}
