/**
 * Carries all connections of a command over one `skep system dial-stdio`. Each is a stream of HTTP/2,
 * which brings flow control and half-closed streams. Its trailers say whether it is complete.
 */
import {
  connect,
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from "node:http2";
import { createInterface } from "node:readline";
import { Duplex, finished, type Readable } from "node:stream";

import { pause } from "../../shared/async/signals.js";
import type { Clock } from "../../shared/ports/clock.js";
import { EXIT_FAILED, SshError } from "../errors.js";
import type { Channel } from "./channel.js";

/** An earlier release passes this on to its daemon, which answers with 200 instead of `ACCEPTANCE`. */
export const OFFER = "GET /_ping HTTP/1.1\r\nHost: skepd\r\nX-Skep-Multiplex: 1\r\n\r\n";
const ACCEPTANCE = "HTTP/1.1 101 Switching Protocols\r\n\r\n";

/**
 * On this stream the host sends heartbeats, because a client's pings would wait behind its uploads. The
 * client sends the ids of streams to reset, because a server ends a session after 1,000 rapid resets.
 */
const CONTROL_PATH = "/control";
const HEARTBEAT_MS = 1_000;
const FAILURE_TRAILER = "failure";

/** A stream has the window that OpenSSH gives a session. */
const WINDOW_BYTES = 2 * 2 ** 20;
/** The windows bound the memory. Node's limit of 10 MB would refuse streams while others are busy. */
const SESSION = { settings: { initialWindowSize: WINDOW_BYTES }, maxSessionMemory: 4_096 };

/**
 * @param login a login whose host has accepted the offer
 * @returns a function that opens a connection
 */
export function multiplex(login: Channel): () => Channel {
  const transport = transportOf(login.output, (chunk) => login.input.write(chunk));
  const session = connect("http://skepd", { ...SESSION, createConnection: () => transport });
  session.on("connect", () => {
    if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
  });
  session.on("error", () => undefined).on("close", () => login.close());
  let loss = new SshError("", null) as Error;
  void login.failure.then((error) => {
    loss = error ?? loss;
    session.destroy(loss);
  });

  const control = session.request({ ":method": "POST", ":path": CONTROL_PATH });
  control.on("error", () => undefined).resume();

  return () => {
    if (session.destroyed || session.closed) throw loss;
    const stream = session.request({ ":method": "POST", ":path": "/" });
    let reported: string | undefined;
    stream.on("trailers", (trailers: IncomingHttpHeaders) => {
      reported = decodeURI(String(trailers[FAILURE_TRAILER]));
    });
    const failure = new Promise<Error | undefined>((resolve) => {
      stream.on("error", () => undefined).on("close", () => resolve(loss));
      stream.on("end", () => {
        if (reported === undefined) resolve(loss);
        else resolve(reported === "" ? undefined : new SshError(reported, EXIT_FAILED));
      });
    });
    const close = (): void => {
      stream.removeAllListeners("data").resume();
      if (!stream.closed) control.write(`${stream.id}\n`);
    };
    return { input: stream, output: stream, failure, close };
  };
}

/** Consumes the offer if the input begins with it, and otherwise nothing. */
export function takeOffer(input: Readable): Promise<boolean> {
  return new Promise((resolve) => {
    let text = "";
    const read = (chunk: Buffer): void => {
      text += chunk.toString("latin1");
      if (text !== OFFER && OFFER.startsWith(text)) return;
      input.pause().off("data", read);
      if (text !== OFFER) input.unshift(Buffer.from(text, "latin1"));
      resolve(text === OFFER);
    };
    input.on("data", read);
    finished(input, { writable: false }, () => resolve(false));
  });
}

export interface Daemon {
  connect(): Duplex;
  /**
   * Resolves with undefined if the daemon answers, and with the reason if it does not run. It stays
   * pending while the daemon hangs.
   */
  probe(): Promise<string | undefined>;
}

/** Accepts the offer, and serves the client until its input ends. */
export async function serveMultiplexed(
  { input, write }: { readonly input: Readable; readonly write: (chunk: Buffer) => void },
  daemon: Daemon,
  clock: Clock,
): Promise<void> {
  write(Buffer.from(ACCEPTANCE));
  const session = performServerHandshake(transportOf(input, write), SESSION);
  session.setLocalWindowSize(WINDOW_BYTES);
  const streams = new Map<number | undefined, ServerHttp2Stream>();
  session.on("stream", (stream, headers) => {
    stream.on("error", () => undefined); // A "close" event follows.
    if (stream.closed || stream.destroyed) return;
    stream.respond({}, { waitForTrailers: true });
    if (headers[":path"] === CONTROL_PATH) {
      createInterface(stream)
        .on("line", (id) => streams.get(Number(id))?.destroy(new Error("closed by the client")))
        .on("error", () => undefined);
      void sendHeartbeats(stream, daemon, clock);
      return;
    }
    const { id } = stream;
    streams.set(id, stream);
    stream.on("close", () => streams.delete(id));
    void relay(stream, daemon);
  });
  await new Promise((resolve) => {
    finished(input, { writable: false }, resolve);
    session.on("close", resolve).on("error", resolve);
  });
  session.destroy();
}

async function relay(stream: ServerHttp2Stream, daemon: Daemon): Promise<void> {
  const socket = daemon.connect();
  stream.on("close", () => socket.destroy());
  socket.on("close", () => stream.unpipe(socket).resume());
  stream.pipe(socket).pipe(stream, { end: false });
  await new Promise((resolve) => socket.on("end", resolve).on("error", resolve));
  // The connections of a killed daemon end like complete connections, so the daemon is probed.
  const failure = encodeURI((await daemon.probe()) ?? "");
  stream.on("wantTrailers", () => stream.sendTrailers({ [FAILURE_TRAILER]: failure })).end();
}

async function sendHeartbeats(stream: Duplex, daemon: Daemon, clock: Clock): Promise<void> {
  const closed = new AbortController();
  stream.on("close", () => closed.abort());
  for (;;) {
    await pause(clock, HEARTBEAT_MS, closed.signal);
    if (closed.signal.aborted) return;
    if ((await daemon.probe()) === undefined) stream.write(".");
  }
}

/** Writes never wait: a session does not read during a write, so both sides could wait for ever. */
function transportOf(received: Readable, send: (chunk: Buffer) => void): Duplex {
  const transport = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      send(chunk);
      done();
    },
  });
  received.on("data", (chunk: Buffer) => transport.push(chunk)).resume();
  return transport;
}
