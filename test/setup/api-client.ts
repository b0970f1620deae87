/** HTTP client for tests of the public API: complete requests, or raw bytes for malformed ones. */
import { request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";

export interface ApiAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
  /** The parsed body; undefined if it is not JSON. */
  readonly json: unknown;
}

export interface ApiCall {
  readonly method?: string;
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export function callApi(socketPath: string, call: ApiCall): Promise<ApiAnswer> {
  const body = call.body === undefined ? undefined : JSON.stringify(call.body);
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        socketPath,
        method: call.method ?? (body === undefined ? "GET" : "POST"),
        path: call.path,
        headers: {
          ...(body === undefined ? {} : { "content-type": "application/json" }),
          ...call.headers,
        },
      },
      (answer) => {
        text(answer).then((content) => {
          const { statusCode: status = 0, headers } = answer;
          resolve({ status, headers, text: content, json: parsed(content) });
        }, reject);
      },
    );
    sent.on("error", reject);
    sent.end(body);
  });
}

/** As `callApi`, but resolves to the body, and rejects if the request is refused. */
export async function requestApi<T>(socketPath: string, call: ApiCall): Promise<T> {
  const answer = await callApi(socketPath, call);
  if (answer.status >= 400) throw new Error(`${call.path}: ${answer.status} ${answer.text}`);
  return answer.json as T;
}

function parsed(content: string): unknown {
  try {
    return JSON.parse(content);
  } catch {
    return undefined;
  }
}

/** A raw connection; `closed` resolves to everything received until its end. */
export interface RawConnection {
  write(bytes: string | Buffer): Promise<void>;
  /** Closes the sending direction only. */
  end(): void;
  /** Resolves when `pattern` has been received; rejects if the connection ends before. */
  until(pattern: RegExp): Promise<string>;
  readonly closed: Promise<string>;
  destroy(): void;
}

export function openRaw(socketPath: string): RawConnection {
  const socket = connect({ path: socketPath, allowHalfOpen: true });
  let received = "";
  let ended = false;
  const waiting = new Set<() => void>();
  const notify = (): void => {
    waiting.forEach((check) => {
      check();
    });
  };
  socket.setEncoding("latin1");
  socket.on("data", (chunk: string) => {
    received += chunk;
    notify();
  });
  // Some tests expect the server to reset the connection.
  socket.on("error", () => undefined);
  const closed = new Promise<string>((resolve) => {
    const finish = (): void => {
      ended = true;
      notify();
      resolve(received);
    };
    socket.on("end", finish);
    socket.on("close", finish);
  });
  return {
    write: (bytes) =>
      new Promise((resolve) => {
        socket.write(bytes, () => resolve());
      }),
    end: () => socket.end(),
    until: (pattern) =>
      new Promise((resolve, reject) => {
        const check = (): void => {
          if (pattern.test(received)) resolve(received);
          else if (ended) reject(new Error(`ended without ${String(pattern)}: ${received}`));
          else return;
          waiting.delete(check);
        };
        waiting.add(check);
        check();
      }),
    closed,
    destroy: () => socket.destroy(),
  };
}

/** The path of a list with its filters. */
export function filtered(path: string, filters: unknown): string {
  return `${path}?filters=${encodeURIComponent(JSON.stringify(filters))}`;
}
