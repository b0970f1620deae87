/** Makes one request to a webhook. */
import http from "node:http";
import https from "node:https";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { StoredRecord } from "../../shared/records/record.js";
import { privateText } from "../records/private-text.js";
import { type Outcome, outcomeOf } from "./core/delivery.js";

/** It is shorter than the time for which a follower waits for the leader's result of a test. */
const TIMEOUT_MS = 10 * SECOND_MS;

const PROBLEMS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection was refused",
  ECONNRESET: "the receiver closed the connection",
  ENOTFOUND: "the host name is not known",
  EAI_AGAIN: "the host name cannot be resolved",
  EPROTO: "the TLS handshake failed",
};

/** Only the head of the response is read, which Node limits to 16 KiB. An abort is a failure. */
export function post(
  webhook: StoredRecord<"webhook">,
  body: object,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Outcome> {
  const url = new URL(privateText(webhook));
  const request = (url.protocol === "https:" ? https : http).request(url, {
    method: "POST",
    headers: { "content-type": "application/json; charset=utf-8", "user-agent": "Skep" },
    agent: false,
    signal,
  });
  return new Promise((resolve) => {
    const end = (outcome: Outcome): void => {
      timer.cancel();
      request.destroy();
      resolve(outcome);
    };
    const timer = clock.after(TIMEOUT_MS, () =>
      end({ kind: "unavailable", message: `no response within ${TIMEOUT_MS / SECOND_MS} s` }),
    );
    request.on("response", ({ headers, statusCode = 0 }) =>
      end(outcomeOf(statusCode, headers["retry-after"], clock.wallMs())),
    );
    // The messages of errors name the host, which is the secret part of some URLs.
    request.on("error", ({ code = "no code" }: NodeJS.ErrnoException) =>
      end({ kind: "unavailable", message: `${PROBLEMS[code] ?? "the request failed"} (${code})` }),
    );
    request.end(JSON.stringify(body));
  });
}
