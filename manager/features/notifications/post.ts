/** Makes one request to the secret URL of a record, such as a webhook. An abort is a failure. */
import http from "node:http";
import https from "node:https";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { privateText } from "../../store/records/private-text.js";
import { type Outcome, outcomeOf } from "./core/delivery.js";
import type { Receiver } from "./core/payload.js";

/** This is shorter than a follower waits for the leader's result of a webhook's test. */
const TIMEOUT_MS = 10 * SECOND_MS;

const PROBLEMS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection was refused",
  ECONNRESET: "the receiver closed the connection",
  ENOTFOUND: "the host name is not known",
  EAI_AGAIN: "the host name cannot be resolved",
  EPROTO: "the TLS handshake failed",
};

export function receiverOf(webhook: StoredRecord<"webhook">): Receiver {
  const { facts, key } = webhook;
  return { facts, key, hostname: new URL(privateText(webhook)).hostname };
}

/** Only the head of the response is read, which Node limits to 16 KiB. */
export function post(
  webhook: StoredRecord<"webhook">,
  body: object,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Outcome> {
  const request = openRequest(webhook, "POST", signal);
  request.setHeader("content-type", "application/json; charset=utf-8");
  return waitForOutcome(request.end(JSON.stringify(body)), clock);
}

export function openRequest(
  receiver: StoredRecord,
  method: "GET" | "POST",
  signal: AbortSignal | undefined,
): http.ClientRequest {
  const url = new URL(privateText(receiver));
  const options = { method, headers: { "user-agent": "Skep" }, agent: false, signal };
  return (url.protocol === "https:" ? https : http).request(url, options);
}

/** @param outcomesByBody the outcomes of known response bodies, which override the status */
export function waitForOutcome(
  request: http.ClientRequest,
  clock: Clock,
  outcomesByBody?: ReadonlyMap<string, Outcome>,
): Promise<Outcome> {
  return new Promise((resolve) => {
    const end = (outcome: Outcome): void => {
      timer.cancel();
      request.destroy();
      resolve(outcome);
    };
    const timer = clock.after(TIMEOUT_MS, () =>
      end({ kind: "unavailable", message: `no response within ${TIMEOUT_MS / SECOND_MS} s` }),
    );
    request.on("response", (response) => {
      const { headers, statusCode = 0 } = response;
      const outcome = outcomeOf(statusCode, headers["retry-after"], clock.wallMs());
      if (outcomesByBody === undefined) {
        end(outcome);
        return;
      }
      response.once("data", (chunk) => end(outcomesByBody.get(String(chunk).trim()) ?? outcome));
      response.once("close", () => end(outcome));
    });
    // The messages of errors name the host, which is the secret part of some URLs.
    request.on("error", ({ code = "no code" }: NodeJS.ErrnoException) =>
      end({ kind: "unavailable", message: `${PROBLEMS[code] ?? "the request failed"} (${code})` }),
    );
  });
}
